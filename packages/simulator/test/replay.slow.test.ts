import { RandomStream } from '@rserpool/virtual-network';
import { expect, test } from 'vitest';
import { estimateOf, openWorkload, simulate, studyOf } from '../src/index.ts';
import type { Concurrency, Results, Scenario, Workload } from '../src/index.ts';
import { RequestLog, unpackRequests } from '../src/request-log.ts';
import type { LoggedRequest } from '../src/request-log.ts';
import { simulateInto } from '../src/simulation.ts';
import { stepsOf } from '../src/timeline.ts';
import { assumptionsOf } from '../src/workload/assumptions.ts';
import { logLine, scratchFolder } from './workload-file.ts';

const { fileOf } = scratchFolder();

type Arrival = Pick<LoggedRequest, 'arrivalMs' | 'sizeMs'>;

const tableOf = (...rows: string[]): Workload =>
  openWorkload(fileOf(`arrival_ms,size_ms\n${rows.join('\n')}`));
const logOf = (lines: string[]): Workload => openWorkload(fileOf(lines.join('\n')));

function run(scenario: Partial<Scenario>): { results: Results; requests: LoggedRequest[] } {
  const log = new RequestLog();
  return { results: simulateInto(log, scenario, 1), requests: unpackRequests(log.pack()) };
}

/** Bursts of heavy-tailed requests, at whole milliseconds. */
function traffic(count: number, gapMs: number): Arrival[] {
  const random = new RandomStream(7);
  let arrivalMs = 0;
  return Array.from({ length: count }, (_, index) => ({
    arrivalMs:
      index === 0 ? 0 : (arrivalMs += Math.ceil(random.nextExponential(index % 60 < 30 ? gapMs / 4 : gapMs))),
    sizeMs: 10 * Math.exp(random.nextExponential(0.5)),
  }));
}

/** An independent model of one server: it goes from event to event, and keeps what is left of each request. */
function endsOf(requests: readonly Arrival[], speed: number, workers: number, cores: number): number[] {
  const jobs = requests.map(({ arrivalMs, sizeMs }) => ({ arrivalMs, leftMs: sizeMs, endMs: NaN }));
  let present: typeof jobs = [];
  for (let [nowMs, next] = [0, 0]; next < jobs.length || present.length > 0;) {
    const working = present.slice(0, workers);
    const pace = speed * Math.min(1, cores / working.length);
    const coming = jobs[next];
    const untilMs = Math.min(
      coming?.arrivalMs ?? Infinity,
      ...working.map(({ leftMs }) => nowMs + leftMs / pace),
    );
    for (const job of working) [job.leftMs, job.endMs] = [job.leftMs - pace * (untilMs - nowMs), untilMs];
    present = present.filter(({ leftMs }) => leftMs > 1e-9);
    nowMs = untilMs;
    if (coming?.arrivalMs === nowMs) present.push(...jobs.slice(next, ++next));
  }
  return jobs.map(({ endMs }) => endMs);
}

const models = [
  ['shared', Infinity, 1],
  ['shared:2', Infinity, 2],
  ['workers:1', 1, Infinity],
  ['workers:3', 3, Infinity],
  ['unlimited', Infinity, Infinity],
] as const;

test.each<[Concurrency, number[]]>([
  ['shared', [90, 70, 70]],
  ['shared:2', [60, 40, 40]],
  ['workers:1', [50, 70, 90]],
  ['workers:2', [50, 30, 50]],
  ['unlimited', [50, 30, 30]],
])('three requests at one server with concurrency=%s end as computed by hand', (concurrency, endsMs) => {
  const workload = tableOf('0,100', '10,40', '10,40');
  const { requests } = run({ workload, concurrency, speeds: [2] });
  expect(requests.map(({ endMs }) => Math.round(endMs))).toEqual(endsMs);
});

test.each(models)(
  'with concurrency=%s, each server agrees with an independent model',
  (concurrency, ...limits) => {
    const workload = tableOf(...traffic(200, 12).map(({ arrivalMs, sizeMs }) => `${arrivalMs},${sizeMs}`));
    const speeds = [2, 1, 0.5];
    const { results, requests } = run({ workload, concurrency, speeds, policy: 'random' });
    const timesMs = speeds.flatMap((speed, index) => {
      const own = requests.filter(({ server }) => server === index + 1);
      const endsMs = endsOf(own, speed, ...limits);
      expect(Math.max(...own.map(({ endMs }, at) => Math.abs(endMs - (endsMs[at] ?? NaN))))).toBeLessThan(
        1e-6,
      );
      expect(results[`serverShare${index + 1}`]).toBe(own.length / 200);
      return own.map(({ arrivalMs }, at) => (endsMs[at] ?? NaN) - arrivalMs);
    });
    expect(results.handlingTimeMs).toBeCloseTo(timesMs.reduce((total, ms) => total + ms) / 200);
    expect(results.handlingTimeP99Ms).toBeCloseTo(timesMs.sort((one, other) => other - one)[2] ?? NaN);
  },
);

test.each<[Scenario['policy'], number]>([
  ['round-robin', 4],
  ['weighted-round-robin', 6],
  ['least-connections', 4],
  ['weighted-least-connections', 6],
  ['least-used-degradation', 6],
  ['priority', 8],
])('of a burst of 8, %s gives %i to the server that is three times as fast', (policy, count) => {
  const workload = tableOf(...Array<string>(8).fill('0,100'));
  expect(simulate({ workload, policy, speeds: [3, 1] }, 1)['serverShare1']).toBe(count / 8);
});

test('least-connections avoids a busy server at once, and least-used after a load report', () => {
  const workload = tableOf('0,9000', '10,1', '20,1', '2000,1', '2010,1');
  const atBusy = (policy: Scenario['policy']): boolean[] => {
    const [first, ...others] = run({ workload, policy, elements: [2] }).requests;
    return others.map(({ server }) => server === first?.server);
  };
  expect(atBusy('least-connections')).toEqual([false, false, false, false]);
  expect(atBusy('least-used')).toEqual([false, true, false, false]);
});

test('a full server refuses, and the handling time is that of the others', () => {
  const workload = tableOf('0,100', '10,100', '20,100', '300,100');
  const { results, requests } = run({ workload, elements: [1], maxRequests: 2, concurrency: 'workers:1' });
  expect(requests.map(({ outcome }) => outcome)).toEqual(['completed', 'completed', 'refused', 'completed']);
  expect(results).toMatchObject({ failedRequests: 1, requests: 3, handlingTimeMs: 130, utilization: 0.75 });
});

test('a GET begins anew when its server dies, a POST fails, and a stopped server finishes both', () => {
  const workload = logOf([logLine(0, 100), logLine(1, 100, { method: 'POST' }), logLine(60, 10)]);
  const courses = (action: 'kill' | 'stop'): unknown[] =>
    run({
      ...{ workload, concurrency: 'unlimited', policy: 'priority', speeds: [0.5, 1] },
      events: [{ atMs: 50, action, elements: 1 }],
    }).requests.map(({ server, endMs, failovers, outcome }) => [server, endMs, failovers, outcome]);
  expect(courses('kill')).toEqual([
    [1, 250, 1, 'completed'],
    [2, 50, 0, 'failed'],
    [1, 80, 0, 'completed'],
  ]);
  expect(courses('stop').slice(0, 2)).toEqual([
    [2, 100, 0, 'completed'],
    [2, 101, 0, 'completed'],
  ]);
});

/** What a proxy would log of two servers, of which the first is three times as fast. */
function recorded(requests: readonly Arrival[], workers: number, cores: number): Workload {
  return logOf(
    [1.5, 0.5].flatMap((speed, server) => {
      const own = requests.filter((_, index) => index % 2 === server);
      const endsMs = endsOf(own, speed, workers, cores);
      return own.map(({ arrivalMs }, at) =>
        logLine(arrivalMs, (endsMs[at] ?? NaN) - arrivalMs, { server: `s${server}` }),
      );
    }),
  );
}

test.each(models)(
  'the sizes are found again in a log of busy servers with concurrency=%s',
  (concurrency, ...limits) => {
    const sent = traffic(200, 20);
    const { requests } = run({
      workload: recorded(sent, ...limits),
      concurrency,
      recordedSpeeds: [1.5, 0.5],
    });
    const errorsMs = sent.map(({ sizeMs }, index) => Math.abs(sizeMs - (requests[index]?.sizeMs ?? NaN)));
    expect(Math.max(...errorsMs)).toBeLessThan(1e-6);
  },
);

test('speeds are estimated from a log, and an assumption that it refutes gets a warning', () => {
  const workload = recorded(traffic(1_000, 20), 3, Infinity);
  expect(simulate({ workload, concurrency: 'workers:3' }, 1)['serverSpeed1']).toBeCloseTo(1.5, 1);
  const warningsOf = (concurrency: Concurrency): readonly string[] =>
    assumptionsOf(studyOf('study', { scenario: { workload, concurrency } })).warnings;
  expect(warningsOf('workers:3')).toEqual([]);
  for (const wrong of ['shared', 'workers:1', 'unlimited'] as const)
    expect(warningsOf(wrong)).toEqual([
      expect.stringMatching(`does not fit concurrency=${wrong},.*workers:3 fits`),
    ]);
});

test('a failed request of a log arrives again, with the size of a served one', () => {
  const workload = logOf([logLine(0, 40), logLine(100, 1, { outcome: 'no-server', server: undefined })]);
  expect(run({ workload }).requests).toMatchObject([{ sizeMs: 40 }, { sizeMs: 40, endMs: 140 }]);
});

test('the runs of a replay are averaged, not corrected to a target utilization', () => {
  const scenario = { workload: tableOf('0,10', '1,30', '2,50'), policy: 'random', elements: [2] } as const;
  const runs = [1, 2, 3, 4, 5, 6].map((seed) => ({
    ...simulate(scenario, seed),
    offeredLoad: 0.1 + seed * 1e-16,
  }));
  const meanMs = runs.reduce((total, { handlingTimeMs }) => total + handlingTimeMs, 0) / 6;
  expect(estimateOf('handlingTime', { scenario, place: [], runs }).mean).toBeCloseTo(meanMs / 1_000, 9);
});

test('parameters of the other model are refused', () => {
  const workload = logOf([logLine(0, 40), logLine(100, 1)]);
  const refusals: [Partial<Scenario>, string][] = [
    [{ workload, targetUtilization: 0.9 }, 'targetUtilization: does not apply to a workload'],
    [{ workload, recordedSpeeds: [1, 2] }, 'one for each of the 1 recorded servers'],
    [{ workload, events: [{ atMs: 100, action: 'kill', elements: 1 }] }, 'before the last request'],
    [{ concurrency: 'unlimited' }, 'concurrency: needs a workload'],
    [{ policy: 'least-connections' }, 'least-connections needs a workload'],
  ];
  for (const [scenario, message] of refusals) expect(() => simulate(scenario, 1)).toThrow(message);
  expect(() =>
    studyOf('study', { scenario: { workload }, vary: { concurrency: ['shared', 'unlimited'] } }),
  ).toThrow('set recordedConcurrency');
});

test('the log of generated requests changes no result, and adds up to the results', () => {
  const scenario: Partial<Scenario> = {
    ...{ profile: 'shipped', elements: [3], users: [12], warmUpMs: 660_000, measuredMs: 300_000 },
    events: [{ atMs: 100_000, action: 'kill', elements: 2 }],
  };
  const { results, requests } = run(scenario);
  expect(results).toEqual(simulate(scenario, 1));
  const completed = requests.filter(({ outcome }) => outcome === 'completed');
  const totalMs = completed.reduce((total, { arrivalMs, endMs }) => total + endMs - arrivalMs, 0);
  expect(totalMs / results.requests).toBeCloseTo(results.handlingTimeMs);
  expect(requests.filter(({ arrivalMs }) => arrivalMs > 0).length - completed.length).toBe(
    results.queueGrowth,
  );
  expect(new Set(completed.filter(({ endMs }) => endMs > 101_000).map(({ server }) => server))).toEqual(
    new Set([1]),
  );
  expect(requests.filter(({ failovers }) => failovers > 0).length).toBe(
    Math.round(results.failoversPerRequest * results.requests),
  );
});

test('the steps of a run show the dip of an outage, and the recovery', () => {
  const workload = tableOf(...Array.from({ length: 100 }, (_, index) => `${index * 40},10`));
  const events = [
    { atMs: 1_000, action: 'kill', elements: 1 },
    { atMs: 1_790, action: 'start', elements: 1 },
  ] as const;
  const steps = stepsOf(run({ workload, elements: [1], events, failureDetectionMs: 0 }).requests, 4_000);
  expect(steps.map((step) => [step.completedPerSecond, step.harmedPerSecond, step.handlingTimeMs])).toEqual([
    [25, 0, 10],
    [0, 25, NaN],
    [25, 0, 10],
    [25, 0, 10],
  ]);
});

test('the plot over time shows a backlog that is gone before its step ends', () => {
  const workload = tableOf('0,100', '10,100', '20,100', '900,10');
  expect(stepsOf(run({ workload, elements: [1] }).requests, 1_000)).toMatchObject([{ open: 3 }]);
});
