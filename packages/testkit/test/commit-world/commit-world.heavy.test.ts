import { expect, it } from 'vitest';
import { runCommitWorld } from '../../src/index.ts';

// These seeds deliver new keys in each of the three ways.
it('the commit worlds reach every case that they count (more worlds: npm run call-worlds -- --commits)', async () => {
  const sums = new Map<string, number>();
  for (const seed of [1, 2, 3]) {
    const { counts } = await runCommitWorld(seed);
    expect(counts.idleMoved, `idleMoved of seed ${seed}`).toBeGreaterThan(0);
    if (seed !== 3) expect(counts.idleStayed, `idleStayed of seed ${seed}`).toBeGreaterThan(0); // 3 restarts its servers
    for (const [name, count] of Object.entries({ ...counts })) sums.set(name, (sums.get(name) ?? 0) + count);
  }
  for (const [name, sum] of sums) expect(sum, name).toBeGreaterThan(0);
}, 120_000);

it('commit worlds run alike when started alike', async () => {
  const first = await runCommitWorld(4, { seconds: 5 });
  expect((await runCommitWorld(4, { seconds: 5 })).digest).toBe(first.digest);
}, 120_000);
