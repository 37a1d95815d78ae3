import { expect, test } from 'vitest';
import { VirtualSite } from '../src/failure-table/run-failure-world.ts';
import { allServers } from '../src/failure-table/table.ts';
import { calls } from '../src/failure-table/virtual-clients.ts';

test('while a pool is empty, a call with a signal makes one lookup of its own, and then shares', () => {
  const site = new VirtualSite(1, calls(5_000, { hasSignal: true }), 20);
  site.kill(allServers);
  site.observe(10_000);
  const { answers, lookups } = site.observe(2_000);
  expect(answers).toHaveLength(100);
  expect(lookups).toBeGreaterThanOrEqual(90);
  expect(lookups).toBeLessThanOrEqual(130);
});
