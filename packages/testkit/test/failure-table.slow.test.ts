import { expect, test } from 'vitest';
import { failureCells, runFailureWorld } from '../src/index.ts';

test.each(failureCells.map(({ name }, index) => [name, index + 1] as const))('%s', (_name, seed) => {
  expect(() => runFailureWorld(seed)).not.toThrow();
});
