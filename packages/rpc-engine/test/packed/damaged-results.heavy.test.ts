import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { readReply } from '../../src/call-messages.ts';
import * as format from '../../src/packed/format.ts';
import { unpack } from '../../src/packed/unpack.ts';
import { shortMessage } from '../../src/short-heads.ts';
import { decodeText, textOfValue } from '../../src/values.ts';
import { describe, packed } from './both-forms.ts';
import { plainTree } from './generated-values.ts';

const { arrayTag, bareTag, dateTag, newShapeTag, nullTag, recordTag, stringTag } = format;

function messageOf(structure: readonly number[], text: string | Uint8Array = ''): Uint8Array {
  const offset = Buffer.alloc(format.offsetBytes);
  offset.writeUInt32LE(format.offsetBytes + structure.length);
  return Buffer.concat([offset, Buffer.from(structure), Buffer.from(text)]);
}

const count = (number: number): number[] =>
  number < 128 ? [number] : [128 + (number % 128), ...count(number >> 7)];
const repeated = (times: number, bytes: readonly number[]): number[] =>
  Array<readonly number[]>(times).fill(bytes).flat();
const float = (number: number): number[] => [...new Uint8Array(Float64Array.of(number).buffer)];

/** Either it is rejected with a reason, or it is a value that JSON could have brought. */
function outcomeOf(data: Uint8Array): 'rejected' | 'read' {
  let value: unknown;
  try {
    value = unpack(data);
  } catch (thrown) {
    if (thrown instanceof RangeError && thrown.message.startsWith('malformed packed result: '))
      return 'rejected';
    throw thrown;
  }
  expect(describe(decodeText(textOfValue(value, 'result')))).toEqual(describe(value));
  return 'read';
}

test('the example of the reference has these bytes', () => {
  const data = packed([
    { id: 1, name: 'Ann' },
    { id: 300, name: null },
  ]);
  const structure = '14000000 0802 0a020204 21 a3 0900 042c010000 00'.replaceAll(' ', '');
  expect(Buffer.from(data)).toEqual(Buffer.concat([Buffer.from(structure, 'hex'), Buffer.from('idnameAnn')]));
});

test('a result with changed, added or missing bytes is rejected, or is a valid value', async () => {
  const byte = fc.oneof(fc.nat(12), fc.nat(255));
  const damage = fc.record({ at: fc.nat(), removed: fc.nat(2), added: fc.array(byte, { maxLength: 2 }) });
  const copies = fc.array(fc.array(damage, { minLength: 1, maxLength: 3 }), {
    minLength: 200,
    maxLength: 200,
  });
  const outcomes = new Set<string>();
  await fc.assert(
    fc.property(plainTree, copies, (value, damagesOfCopies) => {
      const original = [...packed(['start', value])];
      for (const damages of damagesOfCopies) {
        const bytes = [...original];
        for (const { at, removed, added } of damages) bytes.splice(at % bytes.length, removed, ...added);
        outcomes.add(outcomeOf(Uint8Array.from(bytes)));
      }
    }),
  );
  expect(outcomes).toEqual(new Set(['rejected', 'read']));
});

test('random tags are rejected, or are a valid value', async () => {
  const byte = fc.oneof(fc.nat(12), fc.constantFrom(32, 160, 161, 255));
  const message = fc.tuple(
    fc.array(byte, { maxLength: 8 }),
    fc.constantFrom('', 'a', '0', '😀', '__proto__'),
  );
  await fc.assert(
    fc.property(fc.array(message, { minLength: 400, maxLength: 400 }), (messages) => {
      expect(messages.map(([structure, text]) => outcomeOf(messageOf(structure, text)))).toContain(
        'rejected',
      );
    }),
  );
});

test('a result that is cut off anywhere is rejected', () => {
  const data = packed([{ id: 1e6, name: 'Zoë', at: new Date(1) }, 'x'.repeat(100)]);
  for (let length = 0; length < data.length; length++)
    expect(outcomeOf(data.subarray(0, length))).toBe('rejected');
});

const longKey = 'k'.repeat(100_000);
const manyKeys = [newShapeTag, ...count(128), ...repeated(128, [8]), ...repeated(128, [nullTag])];

test.each([
  ['the tag 12 is unknown', messageOf([12])],
  ['its text begins beyond its end', Uint8Array.of(9, 0, 0, 0, nullTag)],
  ['its text is not UTF-8', messageOf([161], Uint8Array.of(0xff))],
  ['its text is cut off', messageOf([stringTag, ...count(2 ** 27)], 'a')],
  ['it continues after its value', messageOf([nullTag, nullTag])],
  ['it continues after its value', messageOf([nullTag], 'a')],
  ['a count is too large', messageOf([arrayTag, 255, 255, 255, 255, 1])],
  ['a date is out of range', messageOf([dateTag, ...float(NaN)])],
  ['a record is missing', messageOf([bareTag, bareTag])],
  ['the shape 0 is unknown', messageOf([recordTag, 0])],
  ['a shape has more than 128 keys', messageOf([newShapeTag, ...count(129)])],
  [
    'it has more than 1024 shapes',
    messageOf([arrayTag, ...count(1_025), ...repeated(1_025, [newShapeTag, 0])]),
  ],
  ['it is nested more than 100 deep', messageOf([...repeated(100_000, [arrayTag, 1]), nullTag])],
  ['it is nested more than 100 deep', messageOf([newShapeTag, 1, 0, ...repeated(100_000, [recordTag, 0])])],
  ['an array is longer than the message', messageOf([arrayTag, ...count(2 ** 27)])],
  [
    'an array is longer than the message',
    messageOf([...repeated(2, [arrayTag, 100]), ...repeated(100, [nullTag])]),
  ],
  [
    'its JSON would exceed 1044480 bytes',
    messageOf([arrayTag, ...count(600_000), ...repeated(600_000, [nullTag])]),
  ],
  [
    'its JSON would exceed 1044480 bytes',
    messageOf([arrayTag, ...count(30_000), ...repeated(30_000, [dateTag, ...float(0)])]),
  ],
  [
    'its JSON would exceed 1044480 bytes',
    messageOf(
      [
        arrayTag,
        12,
        newShapeTag,
        1,
        ...count(longKey.length),
        nullTag,
        ...repeated(11, [recordTag, 0, nullTag]),
      ],
      longKey,
    ),
  ],
  [
    'its JSON would exceed 1044480 bytes',
    messageOf(
      [arrayTag, ...count(1_000), ...manyKeys, ...repeated(999, [recordTag, 0, ...repeated(128, [nullTag])])],
      Array.from({ length: 128 }, (_, index) => `key${index}`.padEnd(8)).join(''),
    ),
  ],
])('a message is rejected because %s', (reason, data) => {
  expect(() => unpack(data)).toThrow(new RangeError(`malformed packed result: ${reason}`));
});

test('a reply with a damaged result is no reply', () => {
  const replyOf = (data: Uint8Array) => {
    const message = shortMessage({ type: 'result', id: 1, state: 0, isPacked: true }, data);
    return readReply(message ?? expect.unreachable());
  };
  expect(replyOf(messageOf([nullTag]))?.value).toBeNull();
  expect(replyOf(messageOf([12]))).toBeUndefined();
  expect(replyOf(new Uint8Array(0))).toBeUndefined();
});
