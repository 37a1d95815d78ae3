import { expect, test, vi } from 'vitest';
import { simulate } from '../src/index.ts';
import type { Results, Scenario } from '../src/index.ts';
import { Connection } from '../src/network.ts';

interface ClosedForm {
  readonly what: string;
  readonly scenario: Partial<Scenario>;
  readonly value: (results: Results) => number;
  /** From the load that the users really had, which varies by chance. */
  readonly formula: (load: number, results: Results) => number;
  /** How far the simulated value may be from the formula. */
  readonly tolerance: number;
  /** The formula is a bound that is only reached at best: how far the value may be below it. */
  readonly below?: number;
}

const hours = 3_600_000;
const speed = ({ handlingSpeed }: Results): number => handlingSpeed;
const utilization = (results: Results): number => results.utilization;
const overhead = ({ workOverhead }: Results): number => workOverhead;
const leftOver = (load: number): number => 1 - load;

const near: Partial<Scenario> = { lanDelayMs: 0, maxRequests: 1_000 };
const everybodyAtOnce = { ...near, elements: [3], users: [300], measuredMs: 20 * hours };
/** Requests hardly ever wait or share an element. */
const idle = {
  ...near,
  users: [1_000],
  targetUtilization: 0.1,
  meanUptimeMs: 50_000,
  measuredMs: 6 * hours,
};
/** One element, which vanishes after five times the time of a request on average, and one user, which notices it at once. */
const mortal: Partial<Scenario> = {
  ...{ ...near, elements: [1], users: [1], targetUtilization: 0.25, measuredMs: 100 * hours },
  ...{ cleanShutdowns: 0, meanUptimeMs: 50_000, reportsUntilRemoval: 1, requestTimeoutMs: 100 },
  ...{ sessionKeepAliveMs: 100, sessionKeepAliveTimeoutMs: 1 },
  ...{ elementKeepAliveMs: 100, elementKeepAliveTimeoutMs: 1 },
};

/** Time per time alone of a user's requests, M/G/1, where each takes longer than its work by `delay` times the mean work. */
function timeWithDelay(delay: number, load: number): number {
  const secondMoment = 2 + 2 * delay + delay ** 2;
  return 1 + delay + (load * secondMoment) / (2 * (1 - load * (1 + delay)));
}

/** Speed where each of `servers` gets every request in turn, GI/M/1. */
function speedInTurn(servers: number, load: number): number {
  let waiting = 0.5;
  for (let step = 0; step < 100; step++)
    waiting = ((servers * load) / (servers * load + 1 - waiting)) ** servers;
  return 1 - waiting;
}

/** Probability that all servers are busy (Erlang C). */
function allBusy(servers: number, load: number): number {
  let blocked = 1;
  for (let count = 1; count <= servers; count++) {
    const offered = servers * load * blocked;
    blocked = offered / (count + offered);
  }
  return blocked / (1 - load * (1 - blocked));
}

/** Work per completed work, with a state cookie after each `interval`; both times as multiples of the mean time of a request. */
function lostWork(interval: number, uptime: number): number {
  const another = Math.exp(-interval);
  const surplus = 1 - 1 / uptime;
  const rest = (1 - Math.exp(-surplus * interval)) / ((1 - another) * surplus);
  return ((another / (1 - another)) * (Math.exp(interval / uptime) - 1) + rest - 1) * uptime;
}

test.each<ClosedForm>([
  {
    what: 'utilization is what the users ask for',
    ...{ scenario: near, value: utilization, formula: (load) => load, tolerance: 0.005 },
  },
  {
    what: 'no element does more than it can',
    scenario: { ...near, users: [10], targetUtilization: 2 },
    ...{ value: utilization, formula: () => 1, tolerance: 1e-9, below: 0.01 },
  },
  ...[1, 30].map((users) => ({
    what: `one element, users: ${users} (M/M/1)`,
    scenario: { ...near, elements: [1], users: [users], measuredMs: 60 * hours },
    ...{ value: speed, formula: leftOver, tolerance: 0.03 },
  })),
  {
    what: 'the 95th percentile of one user at one element (M/M/1)',
    scenario: { ...near, elements: [1], users: [1], measuredMs: 60 * hours },
    value: ({ handlingTimeP95Ms = NaN }) => handlingTimeP95Ms / 10_000,
    formula: (load) => Math.log(20) / (1 - load),
    tolerance: 0.75,
  },
  {
    what: 'a user for each element: none waits for another (M/M/1)',
    scenario: { ...near, users: [10], measuredMs: 10 * hours },
    ...{ value: speed, formula: leftOver, tolerance: 0.03 },
  },
  {
    what: 'the same far away (M/G/1)',
    scenario: { users: [10], lanDelayMs: 100, measuredMs: 10 * hours },
    ...{ value: speed, formula: (load) => 1 / timeWithDelay(0.04, load), tolerance: 0.03 },
  },
  {
    what: 'so far away that users have no time for all requests',
    scenario: { users: [10], lanDelayMs: 2_500, measuredMs: 2 * hours },
    ...{ value: utilization, formula: () => 0.5, tolerance: 0.04 },
  },
  {
    what: 'random, many users (M/M/1)',
    scenario: { ...everybodyAtOnce, policy: 'random' },
    ...{ value: speed, formula: leftOver, tolerance: 0.04 },
  },
  {
    what: 'the same with elements that differ, if each gets its share',
    scenario: { ...everybodyAtOnce, policy: 'weighted-random', capacities: { kind: 'linear', ratio: 3 } },
    ...{ value: speed, formula: leftOver, tolerance: 0.04 },
  },
  {
    what: 'the sizes of requests do not matter where they share an element',
    scenario: { ...near, elements: [1], users: [100], requestSizes: 'constant', measuredMs: 60 * hours },
    ...{ value: speed, formula: leftOver, tolerance: 0.03 },
  },
  {
    what: 'round robin, many users (GI/M/1)',
    scenario: { ...everybodyAtOnce, policy: 'round-robin' },
    ...{ value: speed, formula: (load) => speedInTurn(3, load), tolerance: 0.03 },
  },
  {
    what: 'least used, many users: not better than one queue for all (M/M/c)',
    ...{ scenario: everybodyAtOnce, value: speed, tolerance: 0.01, below: 0.1 },
    formula: (load) => 1 / (1 + allBusy(3, load) / (3 * (1 - load))),
  },
  {
    what: 'a request starts after a round trip to the registrar and one to the element',
    scenario: { lanDelayMs: 10, measuredMs: 60_000 },
    ...{ value: (results) => results.startupDelayMs, formula: () => 40, tolerance: 1e-6 },
  },
  {
    what: 'a rejected request is tried again after 100 ms on average',
    scenario: { lanDelayMs: 10, rejectedRequests: 0.2 },
    ...{ value: (results) => results.startupDelayMs, formula: () => 40 + (0.2 / 0.8) * 140, tolerance: 3 },
  },
  {
    what: 'a full element rejects requests until it has room for them',
    scenario: { ...near, elements: [1], users: [50], maxRequests: 5, measuredMs: 4 * hours },
    ...{ value: utilization, formula: (load) => load, tolerance: 0.02 },
  },
  {
    // The other LAN is 110 ms farther, which counts for 2.5 requests here. So of six endless ones, the first, second, third and fifth stay here.
    what: 'distance counts as load',
    scenario: {
      ...{ policy: 'least-used-dpf', loadPerDistanceMs: 0.025 / 110, wanDelayMs: 100 },
      ...{ elements: [1, 1], users: [6, 0], calculationsPerRequest: 1e15, targetUtilization: 1e7 },
      ...{ warmUpMs: 600_000, measuredMs: 3 * hours },
    },
    ...{ value: (results) => results.startupDelayMs, formula: () => (4 * 40 + 2 * 240) / 6, tolerance: 1e-6 },
  },
  {
    what: 'failovers come with the time that requests spend at elements',
    ...{ scenario: idle, value: (results) => results.failoversPerRequest, tolerance: 0.02 },
    formula: (_load, { handlingTimeMs }) => handlingTimeMs / 50_000,
  },
  {
    what: 'a user notices after half an interval and the timeout',
    scenario: {
      ...{ ...idle, cleanShutdowns: 0, calculationsPerCookie: 1_000, elementKeepAliveMs: 100 },
      ...{ elementKeepAliveTimeoutMs: 1, sessionKeepAliveMs: 1_000, sessionKeepAliveTimeoutMs: 2_000 },
    },
    value: ({ handlingTimeMs, startupDelayMs, offeredLoad, requests, failoversPerRequest }) =>
      (handlingTimeMs - startupDelayMs - (offeredLoad * 10 * 6 * hours) / requests) / failoversPerRequest,
    ...{ formula: () => 2_500, tolerance: 250 },
  },
  {
    what: 'without cookies, requests begin anew',
    scenario: { ...mortal, calculationsPerCookie: Infinity },
    ...{ value: overhead, formula: () => 1 / (1 - 1 / 5), tolerance: 0.05 },
  },
  ...[1, 0.5].map((interval) => ({
    what: `a cookie after ${interval} mean requests`,
    scenario: { ...mortal, calculationsPerCookie: interval * 1e7 },
    ...{ value: overhead, formula: () => lostWork(interval, 5), tolerance: 0.006 },
  })),
  {
    what: 'with frequent cookies, a failure costs half an interval',
    scenario: { ...mortal, calculationsPerCookie: 1e6 },
    ...{ value: overhead, formula: () => 1 / (1 - 0.05 / 5), tolerance: 0.002 },
  },
])('$what', ({ scenario, value, formula, tolerance, below = tolerance }) => {
  const results = simulate(scenario, 1);
  const difference = value(results) - formula(results.offeredLoad, results);
  expect(difference).toBeGreaterThan(-below);
  expect(difference).toBeLessThan(tolerance);
});

test('least used is faster than round robin, and that than random', () => {
  const [leastUsed = 0, roundRobin = 0, random = 0] = (['least-used', 'round-robin', 'random'] as const).map(
    (policy) => simulate({ ...near, policy }, 1).handlingSpeed,
  );
  expect(leastUsed).toBeGreaterThan(roundRobin + 0.2);
  expect(roundRobin).toBeGreaterThan(random + 0.05);
});

/** Counts messages that any process sends, from the very beginning. */
function messagesSent(type: string, scenario: Partial<Scenario>): number {
  const send = vi.spyOn(Connection.prototype, 'send');
  try {
    simulate(scenario, 1);
    return send.mock.calls.filter(([message]) => Reflect.get(Object(message), 'type') === type).length;
  } finally {
    send.mockRestore();
  }
}

test.each<[what: string, type: string, scenario: Partial<Scenario>, periodS: number, tolerance: number]>([
  ['elements that fail register anew', 'registration', { meanUptimeMs: 10_000 }, 10 + 2, 150],
  ['a registrar asks its elements', 'endpoint-keep-alive', { elementKeepAliveMs: 8_000 }, 8 + 2, 10],
  ['users ask the elements of their requests', 'keep-alive', { sessionKeepAliveMs: 6_000 }, 6 + 2, 10],
])('%s after an interval and a round trip', (_what, type, scenario, periodS, tolerance) => {
  const sent = (measuredMs: number): number =>
    messagesSent(type, {
      ...{ mode: 'exact', policy: 'round-robin', cleanShutdowns: 0, lanDelayMs: 1_000, measuredMs },
      ...{ users: [10], calculationsPerRequest: 1e15, targetUtilization: 1e7 }, // ten endless requests
      ...scenario,
    });
  expect(Math.abs(sent(2 * hours) - sent(hours) - (10 * 3_600) / periodS)).toBeLessThan(tolerance);
});
