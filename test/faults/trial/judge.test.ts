import { expect, test } from 'vitest';
import type { FeedStep } from './events.ts';
import {
  failedShareProblems,
  feedCounts,
  feedProblems,
  maxFailedPercent,
  growthProblems,
  ledgerProblems,
  userProblems,
  viewProblem,
} from './judge.ts';

const user = {
  ...{ user: 'user 1', sent: 10, answered: 10, lost: 0, resent: 2, duplicated: 2, unknown: 0 },
  ...{ replyNumberGaps: 0, replyNumberRepeats: 1, roundTripTimeMs: { max: 900 } },
  failovers: [{ fromElementId: 1, toElementId: 2, reason: 'silent', durationMs: 10 }],
};

test('a user whose replies are as the protocol promises has no problems', () => {
  expect(userProblems(user)).toEqual([]);
});

test.each([
  [{ error: 'closed' }, 'the session failed'],
  [{ lost: 1 }, '1 of 10 requests were not answered'],
  [{ unknown: 1 }, 'never sent'],
  [{ duplicated: 3 }, '3 answers came twice'],
  [{ replyNumberGaps: 1 }, '1 replies were left out'],
  [{ replyNumberRepeats: 2 }, '2 replies were counted twice'],
  [{ roundTripTimeMs: { max: 30_001 } }, 'an answer took 30001 ms'],
  [{ answered: 0 }, 'nothing was answered'],
])('finds what is wrong with a user: %j', (difference, text) => {
  expect(userProblems({ ...user, ...difference })).toEqual([expect.stringContaining(text)]);
});

test('only a stated share of the operations may fail', () => {
  expect(failedShareProblems(10 * maxFailedPercent, 1_000)).toEqual([]);
  expect(failedShareProblems(10 * maxFailedPercent + 1, 1_000)).toEqual([
    expect.stringContaining('of 1000 operations have failed'),
  ]);
});

const mebibyte = 1024 * 1024;
const memory = {
  heapBytes: 10 * mebibyte,
  bufferBytes: mebibyte,
  residentBytes: 80 * mebibyte,
  descriptors: 30,
};

test('finds growth of memory and descriptors', () => {
  const grown = (more: Partial<typeof memory>): readonly string[] =>
    growthProblems('p', memory, { ...memory, ...more });
  expect(grown({ heapBytes: 11 * mebibyte, descriptors: 46 })).toEqual([]);
  expect(grown({ heapBytes: 20 * mebibyte })).toEqual([expect.stringContaining('heapBytes grew')]);
  expect(grown({ bufferBytes: 6 * mebibyte })).toEqual([expect.stringContaining('bufferBytes grew')]);
  expect(grown({ residentBytes: 300 * mebibyte })).toEqual([expect.stringContaining('residentBytes grew')]);
  expect(grown({ descriptors: 47 })).toEqual(['p: descriptors grew from 30 to 47, allowed 46']);
});

test('each order has one charge of its own, with its amount', () => {
  const charges = new Map(Object.entries({ a: 450, b: 900 }));
  const [a, b] = [
    ['a', 450],
    ['b', 900],
  ] as const;
  expect(ledgerProblems(charges, [a, b], 0)).toEqual([]);
  expect(ledgerProblems(charges, [a], 1)).toEqual([]);
  expect(ledgerProblems(charges, [a], 0)).toEqual(['1 charges have no receipt, allowed 0: b']);
  expect(ledgerProblems(charges, [a, b, a], 0)).toEqual(['two orders have the charge a']);
  expect(ledgerProblems(charges, [a, b, ['c', 1]], 0)).toEqual([
    'order c: expected a charge of 1 cents, got none',
  ]);
  expect(ledgerProblems(charges, [a, ['b', 800]], 1)).toEqual([
    'order b: expected a charge of 800 cents, got 900',
  ]);
});

test('registrars agree if each knows all living components and the same homes', () => {
  const view = (registrarId: number, peerId: number, homeRegistrarId: number, elementId = 7) => ({
    registrarId,
    pools: [{ elements: [{ elementId, homeRegistrarId }] }],
    peers: [{ registrarId: peerId }],
  });
  const living = { registrars: [1, 2], elements: [7] };
  const problem = (...views: ReturnType<typeof view>[]): string | undefined => viewProblem(views, living);
  expect(problem(view(1, 2, 1), view(2, 1, 1))).toBeUndefined();
  expect(problem(view(1, 3, 1), view(2, 1, 1))).toBe('registrar 1: expected registrars 1 2, got 1 3');
  expect(problem(view(1, 2, 1), view(2, 1, 1, 8))).toBe('registrar 2: expected elements 7, got 8');
  expect(problem(view(1, 2, 3), view(2, 1, 3))).toBe('the home of element 7 is dead');
  expect(problem(view(1, 2, 1), view(2, 1, 2))).toContain('differ in the homes');
});

test('a feed must be verified in its last life, and only a start with rows is a resumption', () => {
  const stepsOf = (name: string, ...steps: [FeedStep['stage'], number][]): FeedStep[] =>
    steps.map(([stage, position]) => ({ event: 'feed', name, stage, position }));
  const steps = [
    ...stepsOf('rewound', ['opened', 0], ['committed', 50], ['opened', 25], ['verified', 90]),
    ...stepsOf('restarted', ['opened', 0], ['committed', 25], ['opened', 0], ['verified', 90]),
    ...stepsOf('forgotten', ['opened', 0], ['committed', 25], ['opened', 25]),
  ];
  expect(feedProblems(steps)).toEqual(['forgotten has not reached the right state']);
  expect(feedCounts(steps)).toEqual({ feeds: 3, resumptions: 2, rewinds: 1 });
});
