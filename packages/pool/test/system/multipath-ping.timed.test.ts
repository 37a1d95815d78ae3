// The state and the share of a path depend on its timeouts, which expire if a process is short of CPU.
import type { CliProcess } from '@rserpool/testkit/cli-process';
import { whyNoNetworks } from '@rserpool/testkit/lan';
import { lacks } from '@rserpool/testkit/needs';
import { addSecondNetwork, secondAddressOf } from '@rserpool/testkit/two-networks';
import { describe, expect } from 'vitest';
import { test } from '../../../testkit/test/lan-test.ts';

/** Waits for a ping that loses nothing. @returns the rows of its table of paths */
async function pathsOf(ping: CliProcess) {
  const { code, stdout, stderr } = await ping.end();
  expect(code, stderr).toBe(0);
  expect(stdout).toMatch(/^from +to +state +RTT ms +bytes sent +bytes received$/im);
  const rows = stdout.split('\n').filter((line) => line.startsWith('10.'));
  return rows.map((row) => {
    const [, to, state, , sent, received] = row.split(/ {2,}/);
    return { to, state, sent: Number(sent), received: Number(received) };
  });
}

describe.skipIf(lacks(whyNoNetworks()))('paths between machines', () => {
  test("ping --multipath lia shows each path's state and traffic, and a backup network carries data only alone", async ({
    lan,
  }) => {
    const [server, client] = [lan.machine(1), lan.machine(2)];
    addSecondNetwork(lan, [server, client], '8mbit');
    await server.run('registrar', '--asap', '0.0.0.0', '--enrp', '0.0.0.0', '--json').event('ready');
    await server.run('serve', 'ping-pong', '--json', '--registrar', server.address).event('ready');
    const options = `--multipath lia --count 60 --size 30000 --silence 60s --wait 60s --registrar ${server.address}`;
    const startPing = (more: string): CliProcess => client.run('ping', ...`${options} ${more}`.split(' '));

    const paced = await pathsOf(startPing('--interval 50ms'));
    expect(paced.map(({ to, state }) => [to, state])).toEqual([
      [server.address, 'active'],
      [secondAddressOf(server), 'active'],
    ]);

    // One path cannot carry this rate. The links drop packets, so a timeout can leave a path potentially failed just as the ping ends.
    const shared = await pathsOf(startPing('--interval 1ms'));
    expect(shared.map(({ to }) => to)).toEqual([server.address, secondAddressOf(server)]);
    for (const { sent } of shared) expect(sent).toBeGreaterThan(30_000);
    expect(shared.reduce((sum, { received }) => sum + received, 0)).toBeGreaterThanOrEqual(60 * 30_000);

    // Each network in turn, since the scheduler may favour either one by itself.
    for (const [index, network] of ['10.9.0.0/24', '10.8.0.0/24'].entries()) {
      const paths = await pathsOf(startPing(`--interval 50ms --backup-network ${network}`));
      expect(paths[index]?.state).toBe('active, backup');
      // It may carry some pings before the other path is confirmed, or after a timeout there.
      expect(paths[index]?.sent).toBeLessThan(10 * 30_000);
      expect(paths[1 - index]?.sent).toBeGreaterThan(50 * 30_000);
    }

    const ping = startPing('--interval 50ms --backup-network 10.8.0.0/24');
    await ping.line('ping 5:');
    server.plug('down');
    const [, lastResort] = await pathsOf(ping);
    expect(lastResort?.state).toBe('active, backup');
    expect(lastResort?.sent).toBeGreaterThan(30_000);
  });
});
