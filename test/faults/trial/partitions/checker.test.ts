import { describe, expect, test } from 'vitest';
import { problemsOf } from './checker.ts';
import type { History } from './checker.ts';
import { workloads } from './operations.ts';
import type { Operation, Workload } from './operations.ts';
import { scenarios } from './scenarios.ts';

type Outcome = readonly number[] | 'fails' | 'hangs' | undefined;

/** Each workload makes an update every second. The faults last from second 10 to 55. @param outcomeOf undefined for the right reply */
function problemsWith(
  outcomeOf: (workload: Workload, second: number, state: readonly number[]) => Outcome,
  name = 'isolated-registrar',
  listed: History['listed'] = { r1: [], r2: ['s1', 's2'] },
): readonly string[] {
  const operations = (Object.keys(workloads) as Workload[]).flatMap((workload) => {
    let state: readonly number[] = [];
    return Array.from({ length: 60 }, (_, index): Operation[] => {
      const update = index + 1;
      const begun = { workload, session: 1, update, fromMs: 1_000 * update, toMs: 1_000 * update + 5 };
      const outcome = outcomeOf(workload, update, state) ?? [...state, update];
      if (outcome === 'hangs') return [];
      if (outcome === 'fails') return [{ ...begun, error: 'no-element' }];
      state = outcome;
      return [{ ...begun, reply: { server: 's1', updates: state } }];
    }).flat();
  });
  const scenario = scenarios[name] ?? expect.unreachable();
  return problemsOf({ scenario, faultAtMs: 10_000, repairAtMs: 55_000, operations, listed });
}

/** One workload has this outcome from one second to another. */
function during(only: Workload, from: number, to: number, outcome: Outcome) {
  return (workload: Workload, second: number) =>
    workload === only && second >= from && second <= to ? outcome : undefined;
}

describe('safety', () => {
  test.each([
    [[1, 3], 'the acknowledged update 2 is lost'],
    [[1, 2], 'the acknowledged update 3 is lost'],
    [[1, 2, 3, 3], 'update 3 was applied twice'],
    [[2, 1, 3], 'the updates are out of order: 2 1 3'],
    [[1, 2, 3, 99], 'the updates are out of order: 1 2 3 99'],
  ])('the state %j after three updates is wrong', (state, problem) => {
    expect(problemsWith(during('long object', 3, 3, state))[0]).toBe(
      `long object: session 1, update 3 at s1: ${problem}`,
    );
  });

  test('an update that has failed may have been applied', () => {
    expect(problemsWith((_, second) => (second === 1 ? 'fails' : second === 2 ? [1, 2] : undefined))).toEqual(
      [],
    );
  });
});

describe('progress', () => {
  test('an outage may last until the bound', () => {
    expect(problemsWith(during('new users', 10, 38, 'fails'))).toEqual([]);
  });

  test.each([
    [10, 41, 'hangs', 'not served within 30000 ms of the fault'],
    [50, 50, 'fails', '1 errors after the bound, first no-element'],
    [42, 54, 'hangs', 'no reply for 13995 ms after the bound'],
    [55, 60, 'fails', 'not served within 30000 ms of the repair'],
  ] as const)('from second %i to %i, a workload that %s is reported', (from, to, outcome, problem) => {
    expect(problemsWith(during('new users', from, to, outcome))).toEqual([`new users: ${problem}`]);
  });

  test('a server that no registrar lists is owed only to its connected clients', () => {
    const problemsOfOutage = (workload: Workload): readonly string[] =>
      problemsWith(during(workload, 45, 45, 'fails'), 'server-without-registrars', {
        r1: ['s2'],
        r2: ['s2'],
      });
    expect(problemsOfOutage('new users')).toEqual([]);
    expect(problemsOfOutage('new sessions')).toHaveLength(1);
  });

  test('registrars that list no server in reach excuse nothing', () => {
    expect(problemsWith(() => undefined, 'silent-first-choice', { r1: ['s1'], r2: ['s1'] })).toHaveLength(6);
  });
});
