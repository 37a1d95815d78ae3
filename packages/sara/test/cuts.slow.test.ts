import { expect, test } from 'vitest';
import { allCuts, runCut } from './cut-world.ts';

test.each([...allCuts()].map((cut, seed) => [cut, seed] as const))('%j', async (cut, seed) => {
  expect(await runCut(cut, seed)).toEqual([]);
});
