import { expect, test } from 'vitest';
import { ItemChecksum } from '../src/item-checksum.ts';
import { CallProgress } from '../src/server/call-progress.ts';
import { KeptState } from '../src/server/kept-state.ts';
import { readResume, resumeText } from '../src/server/resume.ts';
import { WorkingState } from '../src/server/working-state.ts';

const progressOf = (count: number, resume: object, checksum?: string): CallProgress =>
  new CallProgress({
    ...{ method: 'words', state: undefined, history: undefined, hasSteps: false },
    delivered: { count, checksum, algorithm: 'bytes' },
    resume,
  });

test('a run from a stored checkpoint compares only the items behind it', () => {
  const items = new ItemChecksum('bytes');
  for (const item of ['"first"', '"second"']) items.add(item);
  const resume = readResume(`{"checkpoint":{"items":2,"checksum":"${items.text}","step":0,"count":2}}`);
  items.add('"third"');
  const run = progressOf(3, resume, items.text);
  expect(run.position.start).toBe(2);
  expect(['"third"', '"fourth"'].map((item) => run.onItem(item, true, true))).toEqual([false, true]);
  expect(run.resume).toEqual(resume);
  expect(progressOf(3, resume, items.text).onItem('"other"', true, true)).toMatchObject({
    code: 'stream-diverged',
  });
});

test('a run from a checkpoint fails if the reader lacks one of its items', () => {
  const resume = { checkpoint: { items: 2, checksum: '1-1', step: 0, count: 2 } };
  expect(progressOf(2, resume).onItem('"third"', true, true)).toBe(true);
  expect(progressOf(1, resume).onItem('"third"', true, true)).toMatchObject({ code: 'stream-diverged' });
  expect(progressOf(1, resume).failureToCommit(false)).toMatchObject({ code: 'stream-diverged' });
});

test('a run that leaves out items does not commit without the changes that the last run has made for them', () => {
  const kept = new KeptState(() => ({ total: 0 }));
  const run = new CallProgress({
    ...{ method: 'words', history: undefined, hasSteps: false },
    state: new WorkingState(kept, kept.read()),
    delivered: { count: 2, checksum: '1-1', algorithm: 'bytes' },
    resume: { own: [['total', '']], prologue: [] },
  });
  run.position.continues('skipping');
  expect(run.failureToCommit(false)?.message).toContain('could commit a different this.total');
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
