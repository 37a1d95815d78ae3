// The sandbox's network, which has no way out, and the machines on it.
import { readFileSync } from 'node:fs';
import { daemon, shell, until } from './steps.ts';

/** The host number of `lan`, the machine that has the bridge and runs the scenarios. */
export const lanHost = 254;

export const ipv4Of = (host: number): string => `10.0.0.${host}`;
export const ipv6Of = (host: number): string => `fd00::${host}`;

export interface Machine {
  readonly name: string;
  readonly enter: readonly string[];
  /** Where `lan` sees its files. */
  readonly root: string;
}

export async function startNetwork(): Promise<void> {
  await shell(`ip link add lan type bridge; ${configure('lan', lanHost)}`);
}

/** @param host the last part of its addresses @param init its first process */
export async function startMachine(
  name: string,
  host: number,
  init: readonly string[] = ['catatonit', '-P'],
): Promise<Machine> {
  const { pid: parent } = daemon(name, ['/lab/boot', name, ...init]);
  let pid = '';
  await until(`${name} has booted`, () => {
    pid = readFileSync(`/proc/${parent}/task/${parent}/children`, 'utf8').trim();
    return readFileSync(`/proc/${pid}/root/run/booted`, 'utf8').trim() === name;
  });
  const join = `for group in /sys/fs/cgroup/*/${name}; do echo 0 >$group/cgroup.procs; done; exec "$@"`;
  const namespaces = ['--cgroup', '--ipc', '--mount', '--net', '--pid', '--uts'];
  const enter = ['sh', '-c', join, 'enter', 'nsenter', '--target', pid, ...namespaces];
  await shell(`ip link add ${name} type veth peer name eth0 netns ${pid}; ip link set ${name} master lan up`);
  await shell(
    `${configure('eth0', host)}
    ip route add default via ${ipv4Of(lanHost)}; ip route add default via ${ipv6Of(lanHost)}`,
    { enter },
  );
  return { name, enter, root: `/proc/${pid}/root` };
}

function configure(device: string, host: number): string {
  return `ip address add ${ipv4Of(host)}/24 dev ${device}; ip address add ${ipv6Of(host)}/64 dev ${device}
    ip link set ${device} up`;
}
