import { expect, it } from 'vitest';
import { runCommitWorld } from '../../src/index.ts';

it('the commit worlds reach every case that they count (more worlds: npm run call-worlds -- --commits)', () => {
  for (const [name, count] of Object.entries(runCommitWorld(1).counts))
    expect(count, name).toBeGreaterThan(0);
}, 120_000);

it('commit worlds run alike when started alike', () => {
  expect(runCommitWorld(4, { seconds: 5 }).digest).toBe(runCommitWorld(4, { seconds: 5 }).digest);
}, 120_000);
