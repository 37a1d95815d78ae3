import { expect, test } from 'vitest';
import { ServerLosses, pauseAfterLossMs } from '../../src/internal.ts';

test('work is a suspect from its second loss in a row, which is the one that is reported', () => {
  const losses = new ServerLosses();
  const seen = ['a', 'b', 'c'].map((server) => {
    losses.onLoss(server);
    return [losses.isSuspect, losses.deservesWarning(5), losses.deservesWarning(1)];
  });
  expect(seen).toEqual([
    [false, false, true],
    [true, true, false],
    [true, false, false],
  ]);
  expect(losses.servers).toEqual(['a', 'b', 'c']);
});

test('a loss after a minute of service does not count, and the next one is the first', () => {
  const losses = new ServerLosses({ total: 4, recent: 4, carriedMs: 30_000 });
  losses.onCarried(30_000);
  losses.onLoss('a');
  expect([losses.total, losses.recent]).toEqual([5, 0]);
  losses.onLoss('b');
  expect([losses.total, losses.recent, losses.servers]).toEqual([6, 1, ['b']]);
});

test('times of service before and after a loss do not add up', () => {
  const losses = new ServerLosses();
  for (let loss = 0; loss < 3; loss++) {
    losses.onCarried(59_000);
    losses.onLoss();
  }
  expect(losses.recent).toBe(3);
});

test('the first loss has no pause, and later ones have a growing one of at most 8 s', () => {
  const ranges = [1, 2, 3, 4, 9].map((losses) => [pauseAfterLossMs(losses, 0), pauseAfterLossMs(losses, 1)]);
  expect(ranges).toEqual([
    [0, 0],
    [500, 2_000],
    [1_000, 4_000],
    [2_000, 8_000],
    [2_000, 8_000],
  ]);
});
