import { assert, expect, test } from 'vitest';
import { VirtualSite } from '../src/failure-table/run-failure-world.ts';
import { virtualClients } from '../src/failure-table/virtual-clients.ts';

// The bounds are what it costs if any two failures condemn a host. If none do, it costs 30 and 20.
test.each([
  ['short sessions', 14],
  ['long sessions', 12],
])('a silent host with eight of twelve servers delays few of 120 %s', (kind, maxSlow) => {
  const client = virtualClients[kind];
  assert(client !== undefined);
  const site = new VirtualSite(1, client, 500);
  site.observe(6_000);
  site.firewall(['a']);
  const { answers } = site.observe(60_000);
  expect(answers).toHaveLength(120);
  expect(answers.filter((server) => server === null).length).toBeLessThanOrEqual(maxSlow);
});
