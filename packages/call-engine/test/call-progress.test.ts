import { expect, test } from 'vitest';
import { CallProgress } from '../src/server/call-progress.ts';
import { readResume, resumeText } from '../src/server/resume.ts';

const progressOf = (count: number, resume: object): CallProgress =>
  new CallProgress({
    ...{ method: 'words', state: undefined, history: undefined, isTrusted: false },
    placing: 'by-item',
    delivered: { count, checksum: undefined, algorithm: 'bytes' },
    resume,
  });

test('a run from a checkpoint fails if the reader lacks one of its items', () => {
  const resume = { checkpoint: { items: 2, checksum: '1-1', step: 0, count: 2 } };
  expect(progressOf(2, resume).onItem('"third"', true, true)).toBe(true);
  expect(progressOf(1, resume).onItem('"third"', true, true)).toMatchObject({ code: 'stream-diverged' });
  expect(progressOf(1, resume).failureToCommit(true)).toMatchObject({ code: 'stream-diverged' });
});

test('too many fields make the record for the next run incomplete, and keep its checkpoint', () => {
  const checkpoint = { items: 2, checksum: '1-1', step: 0, count: 2 };
  const others = Array.from({ length: 500 }, (_, index) => `field${index}`);
  expect(readResume(resumeText({ checkpoint, others }))).toEqual({ checkpoint, isIncomplete: true });
});

test.each(['', 'null', '{"own":[1]}', '{"checkpoint":{"items":"2"}}', `{"others":["${'x'.repeat(2_000)}"]}`])(
  'what is no such record counts as incomplete: case %#',
  (text) => {
    expect(readResume(text)).toEqual({ isIncomplete: true });
  },
);
