import { expect, test } from 'vitest';
import { streamWindow } from '../src/call-messages.ts';
import { ItemChecksum } from '../src/item-checksum.ts';
import type { ChecksumAlgorithm } from '../src/item-checksum.ts';

function checksumOf(algorithm: ChecksumAlgorithm, ...items: (Uint8Array | string)[]): string {
  const checksum = new ItemChecksum(algorithm, streamWindow);
  for (const item of items) checksum.add(item);
  return checksum.text;
}

test('every byte of a large item counts, and so does its position', () => {
  const item = new Uint8Array(8_192 + 15);
  const checksums = new Set([checksumOf('words', item)]);
  for (let at = 0; at < item.length; at++) {
    item[at] = 0x80;
    checksums.add(checksumOf('words', item));
    item[at] = 0;
  }
  expect(checksums.size).toBe(item.length + 1);
});

test('two changed bits in consecutive words of a lane do not cancel out', () => {
  const words = new Int32Array(2_048);
  const unchanged = checksumOf('words', new Uint8Array(words.buffer));
  for (let bits = 0; bits < 32 * 32; bits++) {
    words[0] = 1 << (bits % 32);
    words[4] = 1 << (bits >> 5);
    expect(checksumOf('words', new Uint8Array(words.buffer))).not.toBe(unchanged);
  }
});

test('the alignment of an item in memory does not count', () => {
  const unaligned = Uint8Array.from({ length: 9_001 }, (_, at) => at % 251).subarray(1);
  expect(checksumOf('words', unaligned)).toBe(checksumOf('words', unaligned.slice()));
});

test('without a large binary item, both algorithms give the same checksum', () => {
  const items = [new Uint8Array(8_191), JSON.stringify('x'.repeat(9_000))];
  expect(checksumOf('words', ...items)).toBe(checksumOf('bytes', ...items));
});
