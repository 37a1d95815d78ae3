import { expect, it } from 'vitest';
import { runCallWorld } from '../../src/index.ts';

/** Enough for everything to happen, also over our own SCTP. */
const seedCount = 10;

it('every call counts once, whatever happens to servers (more worlds: npm run call-worlds)', () => {
  const totals = new Map<string, number>();
  for (let seed = 1; seed <= seedCount; seed++) {
    const { counts } = runCallWorld(seed, { seconds: 20 });
    for (const [name, count] of Object.entries({ ...counts }))
      totals.set(name, (totals.get(name) ?? 0) + count);
  }
  // They would show nothing if nothing happened.
  for (const [name, count] of totals) expect(count, name).toBeGreaterThan(0);
}, 120_000);

it('worlds of calls run alike when started alike', () => {
  expect(runCallWorld(5, { seconds: 5 }).digest).toBe(runCallWorld(5, { seconds: 5 }).digest);
}, 120_000);

it('an idle session returns to the only server with its key, after that has restarted', () => {
  expect(runCallWorld(266).counts.done).toBeGreaterThan(0);
}, 120_000);
