import { execFileSync } from 'node:child_process';
import { createHash, randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { lacks, missingProgram } from '@rserpool/testkit/needs';
import { describe, expect, vi } from 'vitest';
import { compileUsrsctpProgram } from '../../../sctp/test/usrsctp/usrsctp-program.ts';
import type { CliProcess } from '@rserpool/testkit/cli-process';
import { jobPair } from './job-pair.ts';
import { whyNoNetworks } from '@rserpool/testkit/lan';
import type { Machine } from '@rserpool/testkit/lan';
import { test as lanTest } from '../../../testkit/test/lan-test.ts';
import { addSecondNetwork, secondAddressOf, sentBytes, within } from '@rserpool/testkit/two-networks';

const whenever = { timeout: 100_000, interval: 100 };
const sameAssociation = { answered: 80, lost: 0, resent: 0, failovers: [] };

const test = lanTest.extend<{ folder: string }>({
  folder: async ({}, use) => {
    const folder = mkdtempSync(join(tmpdir(), 'rserpool-paths-'));
    await use(folder);
    rmSync(folder, { recursive: true, maxRetries: 5 });
  },
});

/** Everybody knows one address of the registrar. Resolves after the fifth answer. */
async function startPings(registrar: Machine, server: Machine, client: Machine): Promise<CliProcess> {
  const options = ['--json', '--registrar', registrar.address];
  await registrar.run('registrar', '--asap', '0.0.0.0', '--enrp', '0.0.0.0', '--json').event('ready');
  await server.run('serve', 'ping-pong', ...options).event('ready');
  const ping = client.run('ping', '--count', '80', '--interval', '50ms', '--silence', '10s', ...options);
  await vi.waitFor(() => expect(ping.stdout.split('"answer"').length).toBeGreaterThan(5), whenever);
  return ping;
}

describe.skipIf(lacks(whyNoNetworks()))('paths between machines', { timeout: 180_000 }, () => {
  test('two networks give two paths with no option, and bridges give none', async ({ lan }) => {
    const machines = [lan.machine(1), lan.machine(2), lan.machine(3)] as const;
    const [registrar, server, client] = machines;
    addSecondNetwork(lan, machines);
    for (const machine of machines) machine.addDockerBridge(10);
    server.ip('addr', 'add', '192.168.122.1/24', 'dev', 'docker0');
    const ping = await startPings(...machines);
    server.plug('down');
    const addresses = [server.address, secondAddressOf(server)];
    expect(await ping.event('summary')).toMatchObject({
      ...sameAssociation,
      paths: addresses.map((remoteAddress) => ({ remoteAddress })),
    });
    const { stdout } = await client.run('dump', registrar.address, '--json').end();
    expect(JSON.parse(stdout)).toMatchObject({ pools: [{ elements: [{ userTransport: { addresses } }] }] });
  });

  test('a client that changes its address keeps its association', async ({ lan }) => {
    const [server, client] = [lan.machine(1), lan.machine(2)];
    const ping = await startPings(server, server, client);
    client.changeAddress('10.9.0.22');
    expect(await ping.event('summary')).toMatchObject({
      ...sameAssociation,
      paths: [{ localAddress: '10.9.0.22' }],
    });
  });

  test.for([
    ['a busy', '50ms'],
    ['an idle', '600s'],
  ] as const)('%s client that gets no new address in time fails over', async ([, interval], { lan }) => {
    const [server, client] = [lan.machine(1), lan.machine(2)];
    const options = ['--json', '--registrar', server.address];
    await server.run('registrar', '--asap', '0.0.0.0', '--enrp', '0.0.0.0', '--json').event('ready');
    await server.run('serve', 'ping-pong', ...options).event('ready');
    // Only the transport can end the connection. Its timeouts are tested in virtual time, in sctp-patience.
    const ping = client.run('ping', '--interval', interval, '--silence', '600s', ...options);
    await ping.event('answer');
    client.ip('addr', 'flush', 'dev', 'eth0', 'scope', 'global');
    expect(await ping.event('disconnect')).toMatchObject({ reason: 'lost' });
    client.changeAddress('10.9.0.22');
    await ping.event('failover');
  });

  test.skipIf(lacks(missingProgram('povray', 'ssh-keygen')))(
    'POV-Ray jobs get large inputs over two links, one of which is cut halfway',
    async ({ lan, folder, onTestFinished }) => {
      const [server, client] = [lan.machine(1), lan.machine(2)];
      addSecondNetwork(lan, [server, client], '6mbit');
      const textures = ['a.ppm', 'b.ppm'];
      for (const name of textures)
        writeFileSync(
          join(folder, name),
          Buffer.concat([Buffer.from('P6\n2000 1000\n255\n'), randomBytes(6e6)]),
        );
      writeFileSync(
        join(folder, 'scene.pov'),
        'plane { z, 1 pigment { image_map { ppm "map.ppm" } } finish { ambient 1 } }',
      );
      const job =
        'cp {} map.ppm && povray +Iscene.pov +Oout.ppm +FP +W64 +H48 -D 2> log && tail -c 9216 out.ppm | cat - map.ppm | cksum';
      const { run } = await jobPair(server, client, folder);
      const jobs = run('-k', '--basefile', 'scene.pov', '--transferfile', '{}', job, ':::', ...textures);
      onTestFinished(() => jobs.kill('SIGKILL'));
      await vi.waitFor(() => expect(sentBytes(client, 'eth0')).toBeGreaterThan(3e6), whenever);
      // An idle path carries 10 kB. Shares are tested in virtual time: a sender that is short of CPU needs little of a second link.
      expect(sentBytes(client, 'eth1')).toBeGreaterThan(1e5);
      server.plug('down');
      const end = await jobs.end();
      const here = textures.map((name) =>
        execFileSync('sh', ['-c', job.replace('{}', name)], { cwd: folder, encoding: 'utf8' }),
      );
      expect([end.code, end.stdout.trim()], end.stderr).toEqual([0, here.join('').trim()]);
      expect(sentBytes(client, 'eth0') + sentBytes(client, 'eth1')).toBeLessThan(15e6); // no transfer began anew
    },
  );

  test.skipIf(lacks(missingProgram('ssh-keygen')))(
    'a file passes a path that drops large packets in silence',
    async ({ lan, folder }) => {
      const [server, client] = [lan.machine(1), lan.machine(2)];
      server.limitPackets(1_400);
      client.ip('link', 'set', 'eth0', 'gso_max_segs', 1); // a batch would pass the switch whole
      const data = randomBytes(20e6);
      writeFileSync(join(folder, 'data'), data);
      const { run } = await jobPair(server, client, folder);
      const { stdout } = await run('--transferfile', '{}', 'sha256sum {}', ':::', 'data').end();
      expect(stdout).toContain(createHash('sha256').update(data).digest('hex'));
    },
  );

  test('usrsctp is a CMT peer in both directions', ({ lan, skip, onTestFinished }) => {
    const program = compileUsrsctpProgram();
    if (typeof program === 'string') {
      skip(lacks(program));
      return;
    }
    onTestFinished(() => program.remove());
    const [theirs, ours] = [lan.machine(1), lan.machine(2)];
    addSecondNetwork(lan, [theirs, ours], '5mbit');
    const world = join(import.meta.dirname, '../../../sctp/test/usrsctp/multipath-world.ts');
    const printed = ours.exec(
      'timeout',
      '120',
      process.execPath,
      world,
      `${theirs.address},${secondAddressOf(theirs)}`,
      ...within(theirs),
      program.path,
    );
    const report = JSON.parse(printed) as { shares: number[] };
    const whole = { messages: 200, corrupt: 0, duplicates: 0, disordered: 0 };
    expect(report).toMatchObject({ ours: whole, usrsctp: whole, shares: { length: 4 } });
    expect(report).toMatchObject({ sources: [ours.address, secondAddressOf(ours)] });
    expect(Math.min(...report.shares)).toBeGreaterThan(0.4);
  });
});
