import type { Lan, Machine } from './lan.ts';

/** The command that runs another one on a machine. */
export function within(machine: Machine): string[] {
  return [...machine.within];
}

export function secondAddressOf({ address }: Machine): string {
  return address.replace('10.9.', '10.8.');
}

/** Gives the machines an interface eth1 on another switch. @param rate of both interfaces, as tc writes it. Default: unlimited */
export function addSecondNetwork(lan: Lan, machines: readonly Machine[], rate?: string): void {
  const hub = lan.machine(250);
  hub.ip('link', 'add', 'switch', 'up', 'type', 'bridge');
  for (const [index, machine] of machines.entries()) {
    machine.ip('link', 'add', 'eth1', 'type', 'veth', 'peer', 'name', `port${index}`, 'netns', nameOf(hub));
    machine.ip('addr', 'add', `${secondAddressOf(machine)}/24`, 'dev', 'eth1');
    machine.ip('link', 'set', 'eth1', 'up');
    hub.ip('link', 'set', `port${index}`, 'master', 'switch', 'up');
    if (rate === undefined) continue;
    for (const device of ['eth0', 'eth1'])
      machine.exec(
        'tc',
        ...`qdisc add dev ${device} root tbf rate ${rate} burst 16k latency 100ms`.split(' '),
      );
  }
}

/** As the kernel counts them. */
export function sentBytes(machine: Machine, device: 'eth0' | 'eth1'): number {
  return Number(machine.exec('cat', `/sys/class/net/${device}/statistics/tx_bytes`));
}

function nameOf(machine: Machine): string {
  return machine.exec('ip', 'netns', 'identify').trim();
}
