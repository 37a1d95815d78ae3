import { expect, test } from 'vitest';
import { PolicyChecks } from '../src/campaign/policy-checks.ts';
import { repeatRuns, sampleOf } from '../src/campaign/repeat-check.ts';
import type { StoreEntry } from '../src/campaign/run-store.ts';
import type { Runner, Task } from '../src/campaign/task.ts';
import { simulate } from '../src/simulation.ts';
import type { Results } from '../src/statistics.ts';

const scenarios = [1, 2].map((users) => ({ policy: './mine.mjs', users: [users] }) as const);
const tasks = [1, 2].flatMap((seed) => scenarios.map((scenario) => ({ scenario, seed })));
const resultsOf = (requests: number): Results => ({ requests }) as Results;

/** @param stored the results of the tasks, by the earlier campaigns that have made them @param now what a run gives now */
async function checked(stored: Record<string, readonly (number | undefined)[]>, now: (task: Task) => number) {
  const entriesOf = (task: Task): StoreEntry[] =>
    Object.entries(stored).flatMap(([campaign, values]) => {
      const position = tasks.indexOf(task as (typeof tasks)[number]);
      const value = values[position];
      return value === undefined ? [] : { campaign, position, results: resultsOf(value) };
    });
  const runner: Runner = (some, onOutcome) => {
    for (const [index, task] of some.entries())
      onOutcome(index, { results: resultsOf(now(task)), host: '', tookMs: 0 });
    return Promise.resolve();
  };
  const warnings: string[] = [];
  const checks = new PolicyChecks(
    entriesOf,
    (runs) => repeatRuns(runs, runner, undefined),
    (text) => warnings.push(text),
  );
  await checks.checkStored(tasks);
  return { checks, warnings, used: tasks.map((task) => checks.trusted(task)?.results.requests) };
}

const _ = undefined;

test.each([
  ['nothing has changed', { a: [5, 5, 5, 5] }, [5, 5, 5, 5], 0],
  ['an input matters only at the second point', { a: [5, 7, 5, 5] }, [_, _, _, _], 1],
  ['an input changed during that campaign', { a: [5, 5, 7, 7] }, [_, _, _, _], 1],
  ['a campaign with the new input was interrupted', { a: [7, 7, 7, 7], b: [5, 5] }, [5, 5, _, _], 1],
  ['an earlier input is back', { a: [5, 5, 5, 5], b: [7, 7, 7, 7] }, [5, 5, 5, 5], 1],
])('only stored runs that still hold are used: %s', async (_name, stored, expected, warningCount) => {
  const { used, warnings } = await checked(stored, () => 5);
  expect([used, warnings.length]).toEqual([expected, warningCount]);
});

test('a policy that gives other results each time is named once, and its new runs count', async () => {
  let next = 0;
  const { checks, used, warnings } = await checked({ a: [_, _, 9, 9], b: [9, 9] }, () => next++);
  for (const task of tasks) checks.made({ task, results: resultsOf(9) });
  expect((await checks.checkMade()).size).toBe(0);
  expect([used, warnings]).toEqual([[_, _, _, _], [expect.stringContaining('Math.random()')]]);
});

test('new runs fail if their input has changed since the first', async () => {
  const { checks } = await checked({}, () => 5);
  for (const task of tasks) checks.made({ task, results: resultsOf(7) });
  expect([...(await checks.checkMade()).keys()]).toEqual(['./mine.mjs']);
});

test('a large campaign is not made twice', () => {
  const runs = Array.from({ length: 1_000 }, () => ({
    task: { scenario: {}, seed: 1 },
    results: resultsOf(1),
  }));
  expect(sampleOf(runs)).toHaveLength(9);
});

test("a simulation ends with a policy's exception, instead of counting a refused request", () => {
  const slip = new Error('slip');
  const createOrder = (): never => {
    throw slip;
  };
  const policy = { name: 'mine', type: 0x80000001, accepts: () => true, createOrder };
  expect(() => simulate({ policy }, 1)).toThrow(slip);
});
