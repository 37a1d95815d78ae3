import { expect, test } from 'vitest';
import { stateHeapOf } from '../src/server/state-heap.ts';
import { fieldsOf, shapeOf } from '../src/state-fields.ts';

const list = <T>(length: number, make: (index: number) => T): T[] =>
  Array.from({ length }, (_, index) => make(index));
const nameOf = (index: number): string => (0x10000000 + index * 7_919).toString(16);

// The sizes are those of the decoded value in Node 20, after a garbage collection.
test.each([
  ['one long string', 46_700, 'x'.repeat(46_800)],
  ['a string beyond Latin-1', 93_700, `€${'x'.repeat(46_800)}`],
  ['rows', 67_900, list(1_200, (index) => ({ sku: `sku-${index}`, count: 1, cents: 100 + index }))],
  ['tiny objects', 320_100, list(8_000, () => ({ a: 1 }))],
  ['empty objects', 959_500, list(15_000, () => ({}))],
  ['short arrays', 640_100, list(10_000, () => [1])],
  ['digits', 160_100, list(20_000, (index) => index % 10)],
  ['a dictionary', 270_500, Object.fromEntries(list(3_000, (index) => [nameOf(index), index]))],
  ['a map', 187_500, new Map(list(3_000, (index) => [nameOf(index), index]))],
])('the estimate for %s is near its real heap', (_, realBytes, value) => {
  const state = { value };
  const { objectBytes } = stateHeapOf(fieldsOf(state, shapeOf(state)));
  expect(objectBytes / realBytes).toBeGreaterThan(0.8);
  expect(objectBytes / realBytes).toBeLessThan(2);
});
