import { assert, expect, test } from 'vitest';
import { VirtualSite } from '../src/failure-table/run-failure-world.ts';
import { calls, virtualClients } from '../src/failure-table/virtual-clients.ts';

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

test.each([1, 2, 3])(
  'idle connections do not keep a call on its silent, preferred host (seed %d)',
  (seed) => {
    const plain = calls(500);
    const client: typeof plain = {
      ...plain,
      user: { ...plain.user, items: Infinity },
      server: (name) => ({
        ...plain.server(name),
        policy: { name: 'priority', priority: name.startsWith('a') ? 2 : 1 },
      }),
    };
    const site = new VirtualSite(seed, client, 2_000);
    expect(new Set(site.observe(40_000).answers).size).toBe(8);
    site.firewall(['a']);
    expect(site.observe(10_000).answers).toEqual(Array(5).fill(expect.stringMatching(/^[bc]/)));
  },
);
