import { expect, test } from 'vitest';
import { ItemChecksum } from '../src/item-checksum.ts';
import type { ChecksumAlgorithm } from '../src/item-checksum.ts';
import { CallProgress } from '../src/server/call-progress.ts';
import { readResume, resumeText } from '../src/server/resume.ts';
import type { Resume } from '../src/server/resume.ts';
import type { EncodedValue } from '../src/values.ts';

const texts = (count: number, prefix = 'a'): string[] =>
  Array.from({ length: count }, (_, at) => `"${prefix}${at}"`);

function runAfter(
  received: EncodedValue[],
  resume: Resume,
  algorithm: ChecksumAlgorithm = 'bytes',
): CallProgress {
  const items = new ItemChecksum(algorithm);
  for (const item of received) items.add(item);
  return new CallProgress({
    method: 'feed',
    delivered: { count: items.count, checksum: items.text, algorithm },
    resume: readResume(resumeText(resume)),
    state: undefined,
    history: undefined,
    hasSteps: false,
  });
}

/** @returns the number of the item at which the run fails, if it does */
function play(
  run: CallProgress,
  items: EncodedValue[],
  { sent = Infinity, hasReader = true } = {},
): number | undefined {
  for (const [index, item] of items.entries()) {
    const outcome = run.onItem(item, false, hasReader);
    if (typeof outcome === 'object') return index + 1;
    if (outcome && index < sent) run.onSent(index + 1);
  }
  return undefined;
}

function resumeOf(items: EncodedValue[], algorithm?: ChecksumAlgorithm): Resume {
  const run = runAfter([], {}, algorithm);
  play(run, items);
  return run.resume;
}

test.each([
  [0, 1],
  [1, 2],
  [2, 4],
  [100, 128],
  [300, 500],
  [500, undefined],
])('a run that repeats %i of 500 items fails at item %s', (same, failing) => {
  const rerun = runAfter(texts(500), resumeOf(texts(500)));
  expect(play(rerun, [...texts(same), ...texts(600, 'b')])).toBe(failing);
});

test('the client gets no checksum of an item that has not been sent', () => {
  const run = runAfter([], {});
  play(run, texts(8), { sent: 3 });
  expect(run.resume.prefixes).toHaveLength(2);
});

test('items that the client has dropped may differ in all later runs', () => {
  const other = [...texts(3), ...texts(20, 'b')];
  const second = runAfter(texts(3), resumeOf(texts(20)));
  expect(play(second, other)).toBeUndefined();
  expect(play(runAfter(other, second.resume), other)).toBeUndefined();
});

test('a stream whose checksums have given way gets new ones in its next run', () => {
  const second = runAfter(texts(20), {});
  play(second, texts(22));
  expect(play(runAfter(texts(22), second.resume), texts(22, 'b'))).toBe(1);
});

test('a replay up to the item at which the reader left is not compared', () => {
  expect(play(runAfter(texts(20), resumeOf(texts(20))), texts(5, 'b'), { hasReader: false })).toBeUndefined();
});

test.each([
  ['words', 'bytes'],
  ['bytes', 'words'],
] as const)('large items hashed as %s may be repeated as %s', (first, second) => {
  const blocks = Array.from({ length: 130 }, () => new Uint8Array(8_192));
  expect(play(runAfter(blocks, resumeOf(blocks, first), second), blocks)).toBeUndefined();
});

test('the checksums give way to the names of changed fields', () => {
  const others = ['x'.repeat(970)];
  expect(readResume(resumeText({ ...resumeOf(texts(20)), others }))).toEqual({ others });
});
