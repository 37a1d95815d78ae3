// Checks that a packed result arrives as its JSON form does. They need no test runner, since test/interop/runtimes runs them in Deno and Bun.
import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { unpack } from '../../src/packed/unpack.ts';
import { encodeResult } from '../../src/server/encode-reply.ts';
import { ResultPacker } from '../../src/server/result-packer.ts';
import { bytesOf, encodeValue, maxValueBytes, textOfValue } from '../../src/values.ts';
import { assertSame, packed, tryToPack } from './both-forms.ts';
import { mixedTree, plainTree } from './generated-values.ts';
import { oddPrograms } from './odd-programs.ts';

/** Each run of a property checks this many values. */
const batchOf = (value: fc.Arbitrary<object>) => fc.array(value, { minLength: 20, maxLength: 20 });

const sizeOf = (value: object): number => bytesOf(textOfValue(value, 'result')).length;

/** Adds a string, so that the JSON form has exactly this size. */
function padded(value: object, sizeBytes: number): object {
  return [value, 'x'.repeat(sizeBytes - sizeOf([value, '']))];
}

function isPacked(value: object): boolean {
  return tryToPack(value) !== undefined;
}

const listOf = (length: number, itemOf: (index: number) => unknown) =>
  Array.from({ length }, (_, index) => itemOf(index));

/** Their JSON forms have between half a megabyte and the limit. */
const largeValues: Record<string, () => object> = {
  products: () => listOf(14_000, (id) => ({ id, name: `Product "${id}"`, price: id / 4, tags: ['né'] })),
  dates: () => listOf(7_000, (id) => ({ 'créé\n': new Date(id), list: [undefined] })),
  'numbers with notes': () => listOf(15_000, (id) => [-id, id % 2 === 0 ? -0 : NaN]),
  'records without a prototype': () => listOf(25_000, () => Object.create(null)),
  'empty records': () => listOf(200_000, () => ({})),
  'small numbers': () => listOf(500_000, () => 0),
  'a long key': () => ({ ['k'.repeat(1_000_000)]: 1 }),
  'a repeated long key': () => listOf(1_000, () => ({ ['k'.repeat(1_000)]: 1 })),
  escapes: () => ['\0'.repeat(170_000)],
};

export const sameResults: Record<string, () => void | Promise<void>> = {
  async 'generated values arrive alike, or fail alike'() {
    const outcomes = new Set<boolean>();
    await fc.assert(
      fc.property(batchOf(mixedTree), (values) => {
        for (const value of values) outcomes.add(assertSame({ make: () => value }));
      }),
    );
    assert.equal(outcomes.size, 2);
  },

  async 'plain values are packed'() {
    await fc.assert(
      fc.property(batchOf(plainTree), (values) => {
        for (const value of values) assert.ok(assertSame({ make: () => ['start', value] }));
      }),
    );
  },

  async 'no generated value is packed if its JSON form is one byte too large'() {
    await fc.assert(
      fc.property(plainTree, fc.boolean(), (tree, splitsPair) => {
        assert.ok(!isPacked(padded(splitsPair ? [tree, '\ud83d', '\ude00'] : tree, maxValueBytes + 1)));
      }),
    );
  },

  'a getter that packs another result damages neither'() {
    const inner = listOf(50, (id) => ({ id, word: `inner ${id}` }));
    let innerData: Uint8Array | undefined;
    const withGetter = {
      get total() {
        innerData = packed(inner);
        return 7;
      },
    };
    const data = packed([{ id: 1_000, name: 'first' }, withGetter, 'last']);
    assert.deepEqual(unpack(data), [{ id: 1_000, name: 'first' }, { total: 7 }, 'last']);
    assert.deepEqual(innerData && unpack(innerData), inner);
  },

  ...Object.fromEntries(
    Object.entries(largeValues).map(([name, make]) => [
      `the size limit is the same for ${name}`,
      () => {
        const fitting = make();
        assert.ok(textOfValue(unpack(packed(fitting)), 'result') === encodeValue(fitting));
        const send = (sizeBytes: number) =>
          encodeResult(new ResultPacker(), 'list', padded(make(), sizeBytes));
        send(maxValueBytes);
        assert.throws(() => send(maxValueBytes + 1), { code: 'message-size' });
      },
    ]),
  ),

  ...Object.fromEntries(
    Object.entries(oddPrograms).map(([name, sample]) => [
      name,
      () => {
        const wasPacked = assertSame(sample);
        if (sample.client !== undefined) assert.ok(wasPacked);
      },
    ]),
  ),
};
