import { expect, test } from 'vitest';
import { PauseMeter } from '../src/pause-meter.ts';

test.each([
  ['another server', 2],
  ['a new process of the same server', 1],
])('a pause lasts from the last answer to the first one of %s', (_, nextId) => {
  const meter = new PauseMeter();
  expect([meter.onAnswer(1, 0), meter.onAnswer(1, 100), meter.runningPauseMs(150)]).toEqual([
    undefined,
    undefined,
    0,
  ]);
  meter.onDisconnect();
  expect([meter.runningPauseMs(900), meter.answeringElementId]).toEqual([800, undefined]);
  meter.onReconnect();
  expect(meter.onAnswer(nextId, 1_016)).toEqual({ fromElementId: 1, pauseMs: 916 });
  expect([meter.runningPauseMs(1_100), meter.answeringElementId]).toEqual([0, nextId]);
});

test('an answer that is read after its server was lost does not end the pause', () => {
  const meter = new PauseMeter();
  meter.onAnswer(1, 0);
  meter.onDisconnect();
  expect(meter.onAnswer(1, 10)).toBeUndefined();
  meter.onReconnect();
  expect(meter.onAnswer(2, 50)).toEqual({ fromElementId: 1, pauseMs: 40 });
});

test('a session that never had an answer has no pause', () => {
  const meter = new PauseMeter();
  meter.onDisconnect();
  meter.onReconnect();
  expect([meter.runningPauseMs(500), meter.onAnswer(2, 600)]).toEqual([0, undefined]);
});
