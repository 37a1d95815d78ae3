import { expect, test } from 'vitest';
import { verdictOf } from './known-failures.ts';

const list = [{ worlds: 'overload', cause: 'The limit drifts.', seeds: { 4: 'goodput-holds' } }];

test.each([
  ['overload', 3, undefined, 'passed'],
  ['overload', 3, 'goodput-holds', 'new-failure'],
  ['overload', 4, 'goodput-holds', 'known-failure'],
  ['overload', 4, 'calls-end', 'new-failure'],
  ['overload', 4, undefined, 'fixed'],
  ['named', 4, 'goodput-holds', 'new-failure'],
  ['named', 4, undefined, 'passed'],
])('%s world %i that breaks %s: %s', (worlds, seed, brokenInvariant, verdict) => {
  expect(verdictOf(worlds, seed, brokenInvariant, list).name).toBe(verdict);
});
