import { expect, test } from 'vitest';
import { PoisonRule } from '../../src/internal.ts';
import type { LossCounts } from '../../src/internal.ts';

function newRule({ maxDeliveryAttempts = 5, random = 0 } = {}, from?: LossCounts): PoisonRule {
  return new PoisonRule({ maxDeliveryAttempts, random: () => random }, from);
}

test('work is a suspect from its second loss in a row, which is the one that is reported', () => {
  const rule = newRule();
  const seen = ['a', 'b', 'c'].map((serverName) => {
    rule.onLoss({ serverName });
    return [rule.isSuspect, rule.deservesWarning];
  });
  expect(seen).toEqual([
    [false, false],
    [true, true],
    [true, false],
  ]);
  expect(rule.serverNames).toEqual(['a', 'b', 'c']);
});

test('the first loss is reported if it ends the work, also after progress', () => {
  const rule = newRule({ maxDeliveryAttempts: 1 });
  rule.onProgress('state');
  rule.onLoss({});
  expect([rule.isExhausted, rule.deservesWarning]).toEqual([true, true]);
});

test.each([
  ['state', { isExhausted: false, mayTakeSpared: true, deservesWarning: true }],
  ['replay', { isExhausted: false, mayTakeSpared: false, deservesWarning: true }],
  ['output', { isExhausted: true, mayTakeSpared: true, deservesWarning: false }],
] as const)('five losses, each after progress of the kind %s', (progress, expected) => {
  const rule = newRule();
  for (let loss = 0; loss < 5; loss++) {
    rule.onProgress(progress);
    rule.onLoss({});
  }
  const { isSuspect, isExhausted, mayTakeSpared, deservesWarning } = rule;
  expect({ isSuspect, isExhausted, mayTakeSpared, deservesWarning }).toEqual({
    isSuspect: true,
    ...expected,
  });
});

test('work that advances has the shortest pause, and five attempts once it is stuck', () => {
  const rule = newRule({ random: 1 });
  const pausesMs = Array.from({ length: 20 }, () => {
    rule.onProgress('state');
    return rule.onLoss({});
  });
  expect(pausesMs).toEqual([0, ...Array.from({ length: 19 }, () => 2_000)]);
  while (!rule.isExhausted) rule.onLoss({});
  expect([rule.total, rule.mayTakeSpared]).toEqual([24, false]);
});

test.each([
  ['before the outage', ['crash', 'progress', 'outage', 'crash'], true],
  ['before the last crash', ['crash', 'progress', 'crash', 'outage'], true],
  ['only before the first crash', ['progress', 'crash', 'outage', 'crash'], false],
])('an outage that is taken back hides no progress: %s', (_when, events, mayTakeSpared) => {
  const rule = newRule();
  for (const event of events) {
    if (event === 'progress') rule.onProgress('state');
    else rule.onLoss({ serverName: event });
    if (event === 'outage') rule.takeBack(event);
  }
  expect([rule.isSuspect, rule.mayTakeSpared]).toEqual([true, mayTakeSpared]);
});

test('a loss after a minute of service does not count, and the next one is the first', () => {
  const rule = newRule({}, { total: 4, recent: 4, carriedMs: 30_000 });
  rule.onCarried(30_000);
  rule.onLoss({ serverName: 'a' });
  expect([rule.total, rule.recent]).toEqual([5, 0]);
  rule.onLoss({ serverName: 'b' });
  expect([rule.total, rule.recent, rule.serverNames]).toEqual([6, 1, ['b']]);
});

test('times of service before and after a loss do not add up', () => {
  const rule = newRule();
  for (let loss = 0; loss < 3; loss++) {
    rule.onCarried(59_000);
    rule.onLoss({});
  }
  expect(rule.recent).toBe(3);
});

test.each([
  [0, [0, 500, 1_000, 8_000, 2_000, 2_000]],
  [1, [0, 2_000, 4_000, 2_000, 8_000, 8_000]],
])('the pauses grow to at most 8 s, and the fourth mirrors the third (random: %i)', (random, pausesMs) => {
  const rule = newRule({ maxDeliveryAttempts: 10, random });
  expect(pausesMs.map(() => rule.onLoss({}))).toEqual(pausesMs);
});
