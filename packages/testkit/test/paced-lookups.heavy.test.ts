import { assert, expect, test } from 'vitest';
import { VirtualSite } from '../src/failure-table/run-failure-world.ts';
import { allServers, hostNames } from '../src/failure-table/table.ts';
import { calls, virtualClients } from '../src/failure-table/virtual-clients.ts';

test('while a pool is empty, a call with a signal makes one lookup of its own, and then shares', () => {
  const site = new VirtualSite(1, calls(5_000, { hasSignal: true }), 20);
  site.kill(allServers);
  site.observe(10_000);
  const { answers, lookups } = site.observe(2_000);
  expect(answers).toHaveLength(100);
  expect(lookups).toBeGreaterThanOrEqual(90);
  expect(lookups).toBeLessThanOrEqual(130);
});

test('sessions share the lookups for their backups, also before every server has failed', () => {
  const client = virtualClients['short sessions'];
  assert(client !== undefined);
  const site = new VirtualSite(1, client, 160);
  site.firewall(['a', 'b']);
  site.observe(20_000);
  site.firewall(hostNames);
  for (let window = 0; window < 7; window++) {
    const { answers, lookups } = site.observe(8_000);
    expect(lookups).toBeLessThanOrEqual(15 * 8 + 2 * answers.length);
  }
});
