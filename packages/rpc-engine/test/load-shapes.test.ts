import { describe, expect, test } from 'vitest';
import { overload, runShape } from './load-model.ts';
import type { Flow, Outcome, Shape } from './load-model.ts';

const equalShares = (count: number): number[] => Array.from({ length: count }, () => 1);
/** Five connections serve 25 of these queries a second. */
const query = { queryMs: 200, database: 0 };
const load = (capacity: number) => ({ ...query, perSecond: [0.6 * capacity, 3 * capacity] }) as const;
const failuresOf = (outcomes: readonly Outcome[]): Outcome[] =>
  outcomes.filter(({ result }) => result !== 'ok');

describe.each([3_000, 10_000])('with a timeout of %d ms', (timeoutMs) => {
  const run = (flows: readonly Flow[], more: Partial<Shape> = {}): Outcome[] =>
    runShape({ flows, connections: [5], timeoutMs, ...more });

  test.each<[string, number, Partial<Flow>, Partial<Shape>?]>([
    ['one method', 25, {}],
    ['ten methods', 25, { methods: equalShares(10) }],
    ['fifty methods', 25, { methods: equalShares(50) }],
    ['queries of random length', 25, { isExponential: true }],
    ['half of the calls hit a cache', 50, { hitShare: 0.5 }],
    ['streams without a timeout', 25, { kind: 'stream', timeoutMs: 10_000 }],
    ['calls with three steps', 25 / 3, { kind: 'steps', queries: 3 }],
    ['three servers on one database', 25, {}, { servers: 3 }],
  ])('three times the capacity keeps the goodput, and ends: %s', (_name, capacity, flow, more) => {
    const outcomes = run([{ ...load(capacity), ...flow }], more);
    const answered = outcomes.filter(
      ({ result, atMs, tookMs }) =>
        result === 'ok' && atMs + tookMs >= overload.fromMs && atMs + tookMs < overload.untilMs,
    );
    const possible = (capacity * (overload.untilMs - overload.fromMs)) / 1_000;
    expect(answered.length / possible).toBeGreaterThan(0.8);
    const isCalm = ({ atMs, tookMs }: Outcome): boolean =>
      atMs + tookMs < overload.fromMs || atMs > overload.untilMs + 5_000;
    expect(failuresOf(outcomes.filter(isCalm))).toEqual([]);
  });

  test('methods that do not wait for the overloaded database stay free', () => {
    const perSecond = [20, 20] as const;
    const outcomes = run([
      { ...load(25), methods: equalShares(10) },
      { perSecond, queryMs: 2 },
      { perSecond, queryMs: 2_000 },
      { perSecond, queryMs: 300, isExponential: true },
      { perSecond, queryMs: 20_000, isExponential: true, kind: 'stream', timeoutMs: Infinity },
    ]);
    const refused = outcomes.filter(({ result }) => result === 'refused');
    expect([...new Set(refused.map(({ flow }) => flow))]).toEqual([0]);
  });

  test.each<[string, Flow]>([
    ['nine tenths of the capacity', { ...query, perSecond: [15, 22.5], methods: equalShares(10) }],
    ['slow handlers whose load jumps', { perSecond: [2, 50], queryMs: 2_200 }],
    [
      'first items that take 15 s',
      { perSecond: [1, 30], queryMs: 15_000, kind: 'stream', timeoutMs: Infinity },
    ],
  ])('nothing is refused at %s', (_name, flow) => {
    const outcomes = run([flow]);
    expect(outcomes.length).toBeGreaterThan(1_000);
    expect(failuresOf(outcomes)).toEqual([]);
  });
});
