import { policyDefinitions } from '@rserpool/pool-engine';
import { expect, test } from 'vitest';
import { describeParameters, estimate, scenarioDefaults, simulate } from '../src/index.ts';
import type { Results, Scenario, TimedEvent } from '../src/index.ts';
import { vanishing } from '../src/experiments/vanishing-elements.ts';
import { readParameter } from '../src/parameters.ts';
import { estimateAtTarget } from '../src/repetitions.ts';
import type { Estimate } from '../src/repetitions.ts';
import { RequestLog, unpackRequests } from '../src/request-log.ts';
import { simulateInto } from '../src/simulation.ts';

test.each<[what: string, scenario: Partial<Scenario>]>([
  ['some elements vanish, frequent cookies', { cleanShutdowns: 0.5, calculationsPerCookie: 1e6 }],
  ['three LANs', { elements: [3, 3, 3], users: [10, 10, 10], wanDelayMs: 30, reportsUntilRemoval: 3 }],
  ['two registrars', { registrarsPerLan: 2 }],
  ['with commits', { session: 'commits', cleanShutdowns: 0.5, calculationsPerCookie: 1e6 }],
  ['as shipped', { profile: 'shipped', failureDetectionMs: 5_000 }],
])('both modes give the same: %s', (_what, scenario) => {
  const all = {
    ...{ cleanShutdowns: 0, meanUptimeMs: 30_000, measuredMs: 600_000, elementKeepAliveMs: 7_000 },
    ...{ sessionKeepAliveMs: 3_000, sessionKeepAliveTimeoutMs: 2_000, requestTimeoutMs: 2_000 },
    ...scenario,
  };
  const [exact, fast] = [simulate({ ...all, mode: 'exact' }, 1), simulate({ ...all, mode: 'fast' }, 1)];
  expect(exact.failoversPerRequest).toBeGreaterThan(0.1);
  for (const [name, value] of Object.entries(exact))
    expect(Math.abs((fast[name as keyof Results] ?? NaN) - value), name).toBeLessThanOrEqual(
      5e-7 * Math.abs(Number(value)),
    );
});

test('as shipped, two registrars that fail all the time are as good as one that does not, and one is worse', () => {
  const failing: Partial<Scenario> = {
    ...{ profile: 'shipped', registrarMeanUptimeMs: 60_000, registrarDowntimeMs: 10_000 },
  };
  const [steady, one, two] = [{}, failing, { ...failing, registrarsPerLan: 2 }].map(
    (scenario) => simulate({ ...scenario, measuredMs: 1_800_000 }, 1).handlingSpeed,
  );
  expect(two).toBeGreaterThan(0.95 * (steady ?? 1));
  expect(one).toBeLessThan(0.9 * (steady ?? 1));
});

test('with commits, a request starts one round trip later, for the greeting', () => {
  const [plain, commits] = (['plain', 'commits'] as const).map(
    (session) =>
      simulate({ session, profile: 'shipped', lanDelayMs: 200, measuredMs: 60_000 }, 1).startupDelayMs,
  );
  expect([plain, commits]).toEqual([expect.closeTo(1_600), expect.closeTo(2_000)]);
});

const crashing = { ...vanishing, session: 'commits', targetUtilization: 0.25, meanUptimeMs: 10_000 } as const;

test('with commits and frequent checkpoints, no request gives up, and a crash costs half a checkpoint', () => {
  const results = simulate({ ...crashing, calculationsPerCookie: 2e5, measuredMs: 1_200_000 }, 1);
  expect(results.failoversPerRequest).toBeGreaterThan(0.9);
  expect(results.failedRequests).toBe(0);
  // A request of 1e7 calculations loses 1e5 at each failover.
  expect((100 * (results.workOverhead - 1)) / results.failoversPerRequest).toBeCloseTo(1, 0);
});

test('with commits and no checkpoints, long requests give up, and each is counted and logged once', () => {
  const log = new RequestLog();
  const scenario = { ...crashing, calculationsPerCookie: Infinity, warmUpMs: 600_000, measuredMs: 600_000 };
  const { requests, failedRequests = 0, queueGrowth } = simulateInto(log, scenario, 1);
  const logged = Object.groupBy(unpackRequests(log.pack()), ({ outcome }) => outcome);
  expect(failedRequests).toBeGreaterThan(0.05 * requests);
  expect([logged.completed?.length, logged.failed?.length]).toEqual([requests, failedRequests]);
  expect(logged.open?.length).toBe(queueGrowth);
});

test('with commits, clean shutdowns lose neither work nor requests', () => {
  const results = simulate({ ...crashing, cleanShutdowns: 1, calculationsPerCookie: Infinity }, 1);
  expect(results.failoversPerRequest).toBeGreaterThan(0.9);
  expect(results.failedRequests).toBe(0);
  expect(results.workOverhead).toBeCloseTo(1, 2);
});

test('the same seed gives the same results, and the same requests whatever the policy is', () => {
  const scenario: Partial<Scenario> = { meanUptimeMs: 50_000, measuredMs: 600_000 };
  expect(simulate(scenario, 7)).toEqual(simulate(scenario, 7));
  const other = simulate({ ...scenario, policy: 'random' }, 7);
  expect(other.offeredLoad).toBe(simulate(scenario, 7).offeredLoad);
  expect(other.handlingSpeed).not.toBe(simulate(scenario, 7).handlingSpeed);
});

test('confidence intervals by Student', () => {
  expect(estimate([1, 2, 3])).toMatchObject({ mean: 2, halfWidth: expect.closeTo(2.484, 3) as number });
  const twentyFour = Array.from({ length: 24 }, (_, index) => index);
  expect(estimate(twentyFour).halfWidth).toBeCloseTo((2.069 * Math.sqrt(50)) / Math.sqrt(24), 2);
});

test('an estimate is for the load that the scenario asks for, not for what its runs happened to have', () => {
  const run = simulate({ measuredMs: 60_000 }, 1);
  const surpluses = [0.01, 0.02, 0.04, -0.01, 0, 0.03];
  const runs = surpluses.map((surplus, index) => ({
    ...run,
    offeredLoad: 0.3 + surplus,
    handlingSpeed: 0.7 - 2 * surplus + (index % 2 === 0 ? 0.001 : -0.001),
  }));
  const estimateOf = (count: number): Estimate =>
    estimateAtTarget(runs.slice(0, count), { targetUtilization: 0.3 }, ({ handlingSpeed }) => handlingSpeed);
  expect(estimateOf(6).mean).toBeCloseTo(0.7, 2);
  expect(estimateOf(6).halfWidth).toBeLessThan(0.003);
  expect(estimateOf(5).halfWidth).toBeGreaterThan(0.03); // too few to know what the load does
});

test.each<[object, string]>([
  [{ elements: [10, 10] }, 'as many LANs'],
  [{ users: [0] }, 'at least one element and one user'],
  [{ meanUptimeMs: 0 }, 'meanUptimeMs: expected milliseconds from 1 to 1e11, or Infinity, got 0'],
  [{ rejectedRequests: 1 }, 'rejectedRequests: expected a share from 0 to below 1, got 1'],
  [{ warmUpMs: 1_000 }, 'warmUpMs: expected milliseconds from 600000'],
  [{ cleanShutdowns: 50 }, 'cleanShutdowns: expected a share from 0 to 1, got 50'],
  [{ lanDelay: 500 }, "unknown parameter 'lanDelay': expected one of lanDelayMs"],
  [{ lanDelayMs: '500' }, "lanDelayMs: expected milliseconds from 0 to 1e11, got '500'"],
  [{ users: [2.5] }, 'users: expected 0 to 10000 for each'],
  [{ policy: 'fastest' }, 'policy: expected a file (.mjs, .js) or one of round-robin, '],
  [{ capacities: { kind: 'linear', ration: 2 } }, 'capacities: expected equal, '],
  [{ calculationsPerRequest: 1 }, 'calculationsPerRequest, targetUtilization, measuredMs: expected at most'],
  [{ events: [{ atMs: 0, action: 'kill', elements: 11 }] }, 'cannot kill 11 elements at 0 ms: LAN 0 has 10'],
  [{ events: [{ atMs: 0, action: 'start', elements: 1, lan: 1 }] }, 'events: expected a LAN below 1'],
])('%j cannot be simulated', (scenario, text) => {
  expect(() => simulate(scenario as Partial<Scenario>, 1)).toThrow(text);
});

test.each<[TimedEvent['action'], number]>([
  ['start', 12.5],
  ['stop', 7.5],
  ['kill', 7.5],
])('five elements %s at half time: the same work is spread over %d elements', (action, meanElements) => {
  const { utilization, offeredLoad, failoversPerRequest } = simulate(
    {
      profile: 'shipped',
      targetUtilization: 0.3,
      calculationsPerCookie: 1e5,
      measuredMs: 900_000,
      events: [{ atMs: 450_000, action, elements: 5 }],
    },
    1,
  );
  expect((utilization * meanElements) / (10 * offeredLoad)).toBeCloseTo(1, 1);
  expect(failoversPerRequest > 0).toBe(action !== 'start');
});

test('as shipped, a request starts after four round trips: resolution, two to connect, and the request', () => {
  const { startupDelayMs } = simulate({ profile: 'shipped', lanDelayMs: 200, measuredMs: 60_000 }, 1);
  expect(startupDelayMs).toBeCloseTo(1_600);
});

test('requests that are longer than the run are not faster than an idle element', () => {
  const long = { calculationsPerRequest: 6e8, calculationsPerCookie: 1e6, measuredMs: 600_000 };
  expect(simulate(long, 1).handlingSpeed).toBeLessThanOrEqual(1);
});

test.each(policyDefinitions.map(({ name }) => name))('%s can be simulated', (policy) => {
  const small = {
    policy,
    elements: [3],
    users: [9],
    targetUtilization: 0.2,
    warmUpMs: 600_000,
    measuredMs: 300_000,
  };
  expect(simulate(small as Partial<Scenario>, 1).handlingSpeed).toBeGreaterThan(0.3);
});

test('every default is read from the text that is shown for it', () => {
  const read = describeParameters().flatMap(({ name, paper }) => Object.entries(readParameter(name, paper)));
  expect(Object.fromEntries(read)).toEqual(scenarioDefaults);
});
