// What happens to a host while its processes run: interfaces change, the firewall rejects packets, descriptors run out.
import { Lan, whyNoNetworks } from '@rserpool/testkit/lan';
import type { Machine } from '@rserpool/testkit/lan';
import { kernelAnswersSctp, lacks, missingProgram } from '@rserpool/testkit/needs';
import { until } from '@rserpool/testkit/until';
import { describe, expect, onTestFinished, test } from 'vitest';

function twoMachines(): readonly [Machine, Machine] {
  const lan = new Lan();
  onTestFinished(() => lan.close());
  return [lan.machine(1), lan.machine(2)];
}

/** Moves the machine's address to a bridge, which is made anew in one go, so that no process sees it missing. */
function makeBridge(machine: Machine, index: number): void {
  const commands = [
    'address flush dev eth0 scope global',
    `link add name lan0 index ${index} type bridge mcast_snooping 0`,
    'link set eth0 master lan0',
    `address add ${machine.address}/24 dev lan0`,
    `address add ${machine.ipv6}/64 dev lan0 nodad`,
    'link set lan0 up',
  ];
  machine.exec('sh', '-c', `ip link delete lan0; printf '%s\\n' "$@" | ip -batch -`, 'sh', ...commands);
}

const changes: Record<string, { before(machine: Machine): void; change(machine: Machine): void }> = {
  'gets its first address': {
    before: (machine) => machine.ip('address', 'flush', 'dev', 'eth0'),
    change: (machine) => machine.changeAddress(machine.address),
  },
  'gets another address': {
    before: () => undefined,
    change: (machine) => machine.changeAddress('10.9.0.77'),
  },
  'gets a new interface with the old address': {
    before: (machine) => makeBridge(machine, 60),
    change: (machine) => makeBridge(machine, 61),
  },
  'gets a new interface with the old address and index': {
    before: (machine) => makeBridge(machine, 60),
    change: (machine) => makeBridge(machine, 60),
  },
};

const client = `import { setTimeout as sleep } from 'node:timers/promises';
  import { PoolUser } from '${new URL('../../dist/index.js', import.meta.url).href}';
  const user = new PoolUser({ announce: {} });
  await user.openSession('Echo', { commits: false, timeoutMs: 500 }).catch(() => console.log('started'));
  while (!(await user.openSession('Echo', { commits: false }).catch(() => sleep(100)))); // the pool is unknown until its server has joined
  console.log('served');`;

describe.skipIf(lacks(whyNoNetworks(), missingProgram('nft', 'prlimit')))('a running process', () => {
  describe.each(Object.entries(changes))('whose host %s', (_name, host) => {
    test('is found by multicast, if it is a registrar', async () => {
      const [changing, other] = twoMachines();
      host.before(changing);
      const registrar = changing.run('registrar', '--announce', '--json');
      await registrar.event('ready');
      host.change(changing);
      await other.run('serve', 'echo', '--announce', '--json').event('ready');
      expect(registrar.stderr.split('announcement not sent').length).toBeLessThanOrEqual(3); // once for each group
    });

    test('finds a registrar by multicast, if it is a client', async () => {
      const [changing, other] = twoMachines();
      host.before(changing);
      let output = '';
      const { stdout } = changing.start(process.execPath, '--input-type=module', '-e', client);
      stdout?.on('data', (text) => (output += String(text)));
      await until(() => expect(output).toBe('started\n'));
      host.change(changing);
      other.run('registrar', '--announce');
      other.run('serve', 'echo', '--announce', '--pool', 'Echo');
      await until(() => expect(output).toBe('started\nserved\n'));
    });
  });

  test('follows a named interface that is made anew, in an IPv6 group', async () => {
    const [changing, other] = twoMachines();
    const groups = [
      '--announce',
      '--asap-group',
      '[ff05::50]:4863',
      '--enrp-group',
      '[ff05::51]:4901',
      '--json',
    ];
    makeBridge(changing, 60);
    await until(() => expect(changing.ip('link', 'show', 'lan0')).toContain('state UP'));
    const registrar = changing.run('registrar', ...groups, '--announce-interface', 'lan0');
    await registrar.event('ready');
    changing.ip('link', 'delete', 'lan0');
    await registrar.line('no interface lan0', 'stderr');
    makeBridge(changing, 61);
    const server = other.run('serve', 'echo', ...groups.slice(0, 3), '--json');
    expect(await server.event('ready')).toBeDefined();
  });

  test.skipIf(kernelAnswersSctp())('serves at a new address over raw SCTP', async () => {
    const [changing, other] = twoMachines();
    const raw = ['--transport', 'sctp-raw', '--json'];
    await changing.run('registrar', '--asap', '0.0.0.0', ...raw).event('ready');
    changing.changeAddress('10.9.0.77');
    expect(await other.run('serve', 'echo', '--registrar', '10.9.0.77', ...raw).event('ready')).toBeDefined();
  });

  test.each(kernelAnswersSctp() ? ['sctp-udp'] : ['sctp-udp', 'sctp-raw'])(
    'says once that the firewall rejects its packets, over %s',
    async (name) => {
      const [rejecting, other] = twoMachines();
      const transport = ['--transport', name, '--json'];
      await other.run('registrar', '--asap', other.address, ...transport).event('ready');
      rejecting.exec(
        'nft',
        'add table inet wall { chain out { type filter hook output priority 0; policy drop; }; }',
      );
      const server = rejecting.run('serve', 'echo', '--registrar', other.address, ...transport);
      await server.line('still trying', 'stderr');
      rejecting.exec('nft', 'delete table inet wall');
      await server.event('ready');
      expect(server.stderr.match(/EPERM/g)).toHaveLength(1);
    },
  );

  test('says once that it has no descriptors, and then accepts connections again', async () => {
    const [exhausted, other] = twoMachines();
    const transport = ['--transport', 'tcp', '--json'];
    const registrar = exhausted.run('registrar', '--asap', exhausted.address, ...transport);
    await registrar.event('ready');
    exhausted.exec('prlimit', `--pid=${registrar.pid}`, '--nofile=3:');
    const server = other.run('serve', 'echo', '--registrar', exhausted.address, ...transport);
    await registrar.line('out of file descriptors', 'stderr');
    await server.line('still trying', 'stderr');
    exhausted.exec('prlimit', `--pid=${registrar.pid}`, '--nofile=1000:');
    await server.event('ready');
    expect(registrar.stderr.match(/EMFILE/g)).toHaveLength(1);
  });
});
