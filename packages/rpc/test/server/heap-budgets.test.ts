import { expect, test } from 'vitest';
import { budgetSizes } from '../../src/server/heap-budgets.ts';

const mebibyte = 2 ** 20;

test.each([
  { heap: 'a container of 512 MiB', old: 259, young: 0, budget: 33.5, threshold: 129.5 },
  { heap: 'Node 20 with 64 MB', old: 64, young: 48, budget: 16, threshold: 32 },
  { heap: 'Node 20 with 128 MB', old: 128, young: 48, budget: 16, threshold: 64 },
  { heap: 'Node 20 with 256 MB', old: 256, young: 48, budget: 56, threshold: 128 },
  { heap: 'Node 24 with 64 MB', old: 64, young: 192, budget: 32, threshold: 64 },
  { heap: 'Node 24 with 128 MB', old: 128, young: 192, budget: 64, threshold: 128 },
  { heap: 'Node 24 with 256 MB', old: 256, young: 192, budget: 128, threshold: 224 },
  { heap: 'Node 24 with 384 MB', old: 384, young: 192, budget: 192, threshold: 288 },
  { heap: 'Node 24 with 4,032 MB', old: 4_032, young: 192, budget: 1_408, threshold: 2_112 },
])('the budgets of $heap', ({ old, young, budget, threshold }) => {
  expect(budgetSizes({ limitBytes: (old + young) * mebibyte, oldGenerationBytes: old * mebibyte })).toEqual({
    budgetBytes: budget * mebibyte,
    spareBelowBytes: threshold * mebibyte,
  });
});
