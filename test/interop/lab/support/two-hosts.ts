import { execFileSync } from 'node:child_process';

/** A network namespace with its addresses. */
export interface Place {
  /** Command that runs a program there. */
  readonly command: readonly string[];
  readonly addresses: readonly [string, string];
  readonly ipv6: string;
  /** SCTP port. */
  readonly port: number;
}

/** The current network namespace, for our SCTP stack in UDP. */
export const ourPlace: Place = {
  command: [],
  addresses: ['10.1.0.1', '10.2.0.1'],
  ipv6: 'fd00:1::1',
  port: 5_001,
};
/** The network namespace for the kernel's SCTP, which also uses UDP, at port 9899. */
export const kernelPlace: Place = {
  command: ['ip', 'netns', 'exec', 'kernel'],
  addresses: ['10.1.0.2', '10.2.0.2'],
  ipv6: 'fd00:1::2',
  port: 5_002,
};

/** The two links, which are also the names of their interfaces on both sides. `link1` has addresses in 10.1.0.0, `link2` in 10.2.0.0. */
export type LinkName = 'link1' | 'link2';
export const links = ['link1', 'link2'] as const;

/**
 * Creates the namespace `kernel`, and two links to it. It disables segmentation offload, which would lose bursts of packets from the kernel. It
 * also enables SCTP in UDP, which must happen before a socket is opened.
 */
export function createTwoHosts(encapsulation: 'udp' | 'none' = 'udp'): void {
  run('ip netns add kernel');
  const addresses = (end: 1 | 2): string =>
    [1, 2]
      .map(
        (number) => `address add 10.${number}.0.${end}/24 dev link${number}
address add fd00:${number}::${end}/64 dev link${number} nodad
link set link${number} gso_max_size 1500 up`,
      )
      .join('\n');
  const veths = links.map((link) => `link add ${link} type veth peer name ${link} netns kernel\n`).join('');
  run('ip -batch -', veths + addresses(1));
  run('ip -n kernel -batch -', `link set lo up\n${addresses(2)}`);
  if (encapsulation === 'udp')
    run('ip netns exec kernel sysctl -q -w net.sctp.udp_port=9899 net.sctp.encap_port=9899');
}

const tcs = ['tc', 'tc -n kernel'];

/** Sets a netem rule for both directions of a link, such as `loss 2% delay 50ms`. It replaces the previous rule. */
export function impair(link: LinkName, netem: string): void {
  for (const tc of tcs) run(`${tc} qdisc replace dev ${link} root netem ${netem}`);
}

export function heal(link: LinkName): void {
  for (const tc of tcs) run(`${tc} qdisc delete dev ${link} root`);
}

/** @param state `down` affects our side: sending fails there, and the other side receives nothing */
export function setLink(link: LinkName, state: 'up' | 'down'): void {
  run(`ip link set ${link} ${state}`);
}

function run(command: string, input = ''): void {
  const [file = '', ...args] = command.split(' ');
  console.log(`# ${command}`);
  execFileSync(file, args, { input, stdio: ['pipe', 'inherit', 'inherit'] });
}
