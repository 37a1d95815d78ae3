import { expect, test } from 'vitest';
import { measuredTimes, verdictsOf } from '../src/measurement/comparison.ts';
import { LatenessBudget } from '../src/measurement/lateness-budget.ts';
import { phases, Timetable, workloadOf } from '../src/measurement/setup.ts';

const timetable = new Timetable(100_000);

test("each phase has the same requests, with the paper's rate and exponential sizes", () => {
  const users = workloadOf(2, timetable, 1);
  const [first = [], ...others] = phases.map((_, phase) =>
    users.flatMap((arrivals, user) =>
      arrivals
        .filter(({ atMs }) => timetable.placeOf(atMs)?.phase === phase)
        .map(({ atMs, calculations }) => [user, Math.round(atMs - timetable.startMs(phase)), calculations]),
    ),
  );
  for (const other of others) expect(other).toEqual(first);
  const sizes = first.map(([, , calculations = 0]) => calculations / 1e6);
  expect(sizes).toHaveLength((15 * 100) / 7.5);
  expect(sizes.reduce((sum, size) => sum + size) / 200).toBeCloseTo(1, 9);
  expect(sizes.reduce((sum, size) => sum + size ** 2, 0) / 200).toBeCloseTo(2, 1);
  expect(sizes.filter((size) => size < Math.LN2)).toHaveLength(100);
  expect(new Set(first.map(([user]) => user)).size).toBe(15);
  expect(workloadOf(1, timetable, 1)).not.toEqual(users);
  expect(workloadOf(2, timetable, 2)).not.toEqual(users);
});

test('requests of the warm-up and close to a change do not count', () => {
  const times = [0, 19_999, 20_000, 119_999, 120_000, 129_999, 130_000, 559_999, 560_000];
  const none = undefined;
  const places = times.map((atMs) => timetable.placeOf(atMs)?.phase);
  expect(places).toEqual([none, none, 0, 0, none, none, 1, 4, none]);
});

test('the gain compares the same requests, so its interval ignores how much they differ from each other', () => {
  const measured = (dpfMs: (index: number) => number) => {
    const requests = Array.from({ length: 10 }, (_, index) => [
      { policy: 'least-used', arrivedAtMs: 21_000 + 10_000 * index, handlingMs: 1_000 * (index + 1) },
      { policy: 'least-used-dpf', arrivedAtMs: 21_000 + 10_000 * index, handlingMs: dpfMs(index) },
      { policy: 'least-used', arrivedAtMs: 121_000, handlingMs: 1e6 },
    ]).flat();
    return measuredTimes({ requests, latenessMs: [1] } as never, timetable, 0);
  };
  const exact = { leastUsedMs: 5_500, leastUsedDpfMs: 2_750, gain: 0.5, gainHalfWidth: 0, requests: 10 };
  expect(measured((index) => 500 * (index + 1))).toMatchObject(exact);
  // Ten errors of 300 ms have a standard error of 100 ms, and t is 2.262.
  const noisy = measured((index) => 500 * (index + 1) + (index % 2 === 0 ? 300 : -300));
  expect(noisy.gainHalfWidth).toBeCloseTo(226.2 / 5_500, 4);
});

test.each([
  [1_950, 1_050, 0.4, 'yes', 'yes'],
  [2_210, 1_000, 0.4, 'yes', 'no'],
  [2_000, 890, 0.4, 'yes', 'no'],
  [2_000, 1_000, 0.01, 'undecided', 'yes'],
  [2_000, 1_000, -0.1, 'no', 'yes'],
  [NaN, NaN, NaN, 'undecided', 'no'],
])('one phase with %d ms, %d ms and a gain of %d: wins %s, agrees %s', (lu, dpf, gain, wins, agrees) => {
  const simulated = { leastUsedMs: 2_000, leastUsedDpfMs: 1_000, gain: 0.5 };
  const good = { simulated, measured: { ...simulated, gainHalfWidth: 0.02 } };
  const measured = { leastUsedMs: lu, leastUsedDpfMs: dpf, gain, gainHalfWidth: 0.02 };
  const verdicts = verdictsOf([good, { simulated, measured }, good] as never);
  expect(verdicts).toMatchObject({ dpfWins: wins, agreesWithSimulation: agrees });
});

test('a busy machine is noticed within seconds, and a hiccup at the start of a phase is forgiven', () => {
  const refusedAfter = (latenessMs: (second: number) => number): number | undefined => {
    const budget = new LatenessBudget(5, 100_000);
    for (let second = 1; second <= 100; second++) {
      budget.add({ packets: 1_000, sumMs: 1_000 * latenessMs(second) });
      if (budget.isSpent(1_000 * second)) return second;
    }
    return undefined;
  };
  expect(refusedAfter(() => 120)).toBe(5);
  expect(refusedAfter(() => 5.02)).toBe(100);
  expect(refusedAfter((second) => (second === 1 ? 300 : 1))).toBeUndefined();
});
