import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import type { CliProcess } from '@rserpool/testkit/cli-process';
import { whyNoNetworks } from '@rserpool/testkit/lan';
import type { Lan, Machine } from '@rserpool/testkit/lan';
import { lacks } from '@rserpool/testkit/needs';
import { addSecondNetwork, secondAddressOf } from '@rserpool/testkit/two-networks';
import { describe, expect, onTestFinished, vi } from 'vitest';
import { test } from '../../../testkit/test/lan-test.ts';

const whenever = { timeout: 60_000, interval: 500 };
const everywhere = ['--asap', '0.0.0.0', '--enrp', '0.0.0.0'];

async function addressesAt(machine: Machine, ...options: string[]): Promise<string[][]> {
  const { stdout } = await machine.run('dump', '127.0.0.1', '--json', ...options).end();
  const { pools } = JSON.parse(stdout) as {
    pools: { elements: { userTransport: { addresses: string[] } }[] }[];
  };
  return pools.flatMap(({ elements }) => elements.map(({ userTransport }) => userTransport.addresses));
}

describe.skipIf(lacks(whyNoNetworks()))("a server on a registrar's host", () => {
  const sctp = ['--transport', 'sctp-udp'];

  test('serves new clients, also on both registrars’ hosts, when the first network has failed', async ({
    lan,
  }) => {
    const machines = [lan.machine(1), lan.machine(2), lan.machine(4)] as const;
    const [first, second, client] = machines;
    addSecondNetwork(lan, machines);
    first.addDockerBridge(10);
    await Promise.all([
      first.run('registrar', ...everywhere, '--peer', second.address, '--json', ...sctp).event('ready'),
      second.run('registrar', ...everywhere, '--peer', first.address, '--json', ...sctp).event('ready'),
    ]);
    await first.run('serve', 'ping-pong', '--registrar', first.address, '--json', ...sctp).event('ready');
    const beside = second.run('ping', '--registrar', second.address, '--silence', '20s', '--json');
    await beside.event('answer');
    await sleep(8_000); // the longest that an address offer waits
    for (const machine of machines) machine.plug('down');
    await sleep(12_000); // the server would have been removed, or have registered anew
    const registrars = [
      [first, secondAddressOf(first)],
      [second, secondAddressOf(second)],
      [client, secondAddressOf(second)],
    ] as const;
    for (const [machine, registrar] of registrars)
      expect(await machine.run('ping', '--count', '1', '--registrar', registrar).end()).toMatchObject({
        code: 0,
      });
    beside.kill('SIGINT');
    expect(await beside.event('summary')).toMatchObject({ lost: 0, failovers: [] });
  });

  test('registers although its host has more addresses than a registrar takes', async ({ lan }) => {
    const machine = lan.machine(1);
    for (let network = 0; network < 10; network++)
      machine.ip('addr', 'add', `10.7.${network}.1/24`, 'dev', 'eth0');
    await machine.run('registrar', ...everywhere, '--json', ...sctp).event('ready');
    await machine.run('serve', 'echo', '--registrar', '10.7.9.1', '--json', ...sctp).event('ready');
    const [addresses] = await addressesAt(machine, ...sctp);
    expect([addresses?.length, addresses?.[0]]).toEqual([8, '10.7.9.1']);
  });
});

describe.skipIf(lacks(whyNoNetworks())).for(['tcp', 'tls'])(
  'a tunnel that drops large packets, over %s',
  (transport) => {
    const advice = 'net.ipv4.tcp_mtu_probing=2';
    const serverCount = 30;
    const servers = `
    const { PoolElement } = await import('rserpool');
    for (let pool = 0; pool < ${serverCount}; pool++) await PoolElement.register({ pool: 'p' + pool, commits: true, serve() {}, log() {} });`;

    /** The first registrar has a table of several packets when the second starts behind the tunnel. */
    async function startBoth(lan: Lan, beforeSecond: (first: CliProcess, machines: Machine[]) => void) {
      const machines = [lan.machine(1), lan.machine(2)];
      const [near, far] = machines as [Machine, Machine];
      const folder = mkdtempSync(`${tmpdir()}/tunnel-`);
      onTestFinished(() => rmSync(folder, { recursive: true }));
      if (transport === 'tls') await near.runNode(['keys'], {}, { cwd: folder }).end();
      const as = (role: string): string[] =>
        transport === 'tls' ? ['--credential', `${folder}/keys/${role}`] : ['--transport', 'tcp'];
      for (const machine of machines) machine.ip('link', 'set', 'eth0', 'gso_max_segs', 1); // or the switch passes whole bursts
      const first = near.run('registrar', ...everywhere, '--json', ...as('registrar'));
      await first.event('ready');
      const [option = '', value] = as('server');
      const variables = [
        `RSERPOOL_REGISTRAR=${near.address}`,
        `RSERPOOL_${option.slice(2).toUpperCase()}=${value}`,
      ];
      near.start('env', ...variables, process.execPath, '--input-type=module', '-e', servers);
      const expectAll = (machine: Machine) =>
        vi.waitFor(
          async () => expect(await addressesAt(machine, ...as('operator'))).toHaveLength(serverCount),
          whenever,
        );
      await expectAll(near);
      beforeSecond(first, machines);
      const second = far.run(
        'registrar',
        ...everywhere,
        '--peer',
        near.address,
        '--json',
        ...as('registrar'),
      );
      return { first, second, machines, expectCopy: () => expectAll(far) };
    }

    test('is named in the log, with a remedy that works', async ({ lan }) => {
      const { second, machines, expectCopy } = await startBoth(lan, (_, [, far]) => far?.limitPackets(1_280));
      await second.line(advice, 'stderr');
      expect(second.stderr).not.toMatch(/firewall|certificates|speak TLS/);
      for (const machine of machines) machine.exec('sysctl', advice);
      await expectCopy();
    });

    test('is not blamed for a peer that hangs', async ({ lan }) => {
      const { second } = await startBoth(lan, (first) => first.kill('SIGSTOP'));
      await vi.waitFor(
        () => expect(second.stderr.split('no hello from the peer').length).toBeGreaterThan(2),
        whenever,
      );
      expect(second.stderr).not.toContain(advice);
    });
  },
);
