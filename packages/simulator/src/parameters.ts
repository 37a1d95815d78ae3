import {
  headStartsMs,
  requestIntervalMs,
  scenarioDefaults,
  scenarioOf,
  sendsCookies,
  sum,
} from './scenario.ts';
import type { Profile, Scenario } from './scenario.ts';
import * as kinds from './value-kinds.ts';
import type { Kind } from './value-kinds.ts';
import { checkReplay, refuseReplayParameters } from './workload/replay-parameters.ts';

const { calculations, count, milliseconds, oneOf, orNever, share } = kinds;

/** All that a scenario has, for the command line and for scripts. */
const parameters: Readonly<Record<keyof Scenario, readonly [kind: Kind, meaning: string]>> = {
  policy: [kinds.policy, 'selection policy'],
  loadPerDistanceMs: [share, 'distance penalty of the -dpf policies, per ms'],
  distanceStepMs: [milliseconds(1), 'step to which distances are rounded'],
  loadReportIntervalMs: [milliseconds(0), 'least time between load reports'],
  staleCacheMs: [milliseconds(0), "time for which users reuse a registrar's answer"],
  elements: [kinds.perLan, 'servers; the LANs are a chain'],
  users: [kinds.perLan, 'pool users; each has one request in work at a time'],
  targetUtilization: [kinds.load, "requested share of the pool's capacity"],
  calculationsPerRequest: [calculations, 'mean size of a request'],
  requestSizes: [oneOf('exponential', 'constant'), 'distribution of request sizes'],
  calculationsPerSecond: [calculations, 'mean capacity of a server'],
  capacities: [kinds.capacities, 'how the servers of a LAN differ'],
  maxRequests: [count(1e9), 'requests that fill a server of the mean capacity'],
  rejectedRequests: [kinds.shareBelowAll, 'requests rejected although there is room'],
  lanDelayMs: [milliseconds(0), 'one-way delay within a LAN'],
  wanDelayMs: [milliseconds(0), 'one-way delay between neighbouring LANs'],
  meanUptimeMs: [orNever(milliseconds(1)), 'mean time until a server is replaced'],
  cleanShutdowns: [share, 'servers that leave gracefully; the others vanish'],
  calculationsPerCookie: [orNever(calculations), 'work between state cookies'],
  session: [oneOf('plain', 'commits'), "the papers' session, or the default one of openSession"],
  registrarsPerLan: [count(100), 'registrars of each LAN'],
  registrarMeanUptimeMs: [orNever(milliseconds(1)), 'mean time until a registrar vanishes'],
  registrarDowntimeMs: [milliseconds(0), 'time until it is back'],
  elementKeepAliveMs: [milliseconds(1), "interval of a registrar's keep-alives"],
  elementKeepAliveTimeoutMs: [milliseconds(1), 'time to answer a registrar'],
  reportsUntilRemoval: [orNever(count(1e9)), 'failure reports that remove a server (profile paper)'],
  sessionKeepAliveMs: [milliseconds(1), "interval of a user's keep-alives"],
  sessionKeepAliveTimeoutMs: [milliseconds(1), 'time to answer a user'],
  requestTimeoutMs: [milliseconds(1), 'time to accept a request'],
  events: [kinds.events, 'servers that join or leave, in ms since measuring began'],
  warmUpMs: [milliseconds(headStartsMs), `time before measuring; users start at ${headStartsMs}`],
  measuredMs: [milliseconds(1_000), 'measured time'],
  profile: [oneOf('paper', 'shipped'), "as the papers' simulator, or as this software on a network"],
  failureDetectionMs: [milliseconds(0), 'time until a transport notices a dead process (profile shipped)'],
  mode: [oneOf('fast', 'exact'), 'compute keep-alives and cookies, or send them'],
  workload: [kinds.workload, 'recorded requests, replayed at one proxy'],
  concurrency: [
    kinds.concurrency,
    'with a workload: how a server works on several requests (default: shared)',
  ],
  speeds: [
    kinds.speeds,
    'with a workload: speeds of the first servers; others have 1 (default: as recorded)',
  ],
  fullLoadRequests: [
    count(1e9),
    'with a workload: requests at which a server of speed 1 reports a load of 100 % (default: 100, at most maxRequests)',
  ],
  recordedConcurrency: [
    kinds.concurrency,
    'with a workload: how the recorded servers worked (default: concurrency)',
  ],
  recordedSpeeds: [
    kinds.speeds,
    'with a workload: speeds of the recorded servers, in the order of their names (default: estimated)',
  ],
};

/** Each parameter with its defaults in both profiles, as the command line has them. */
export function describeParameters(): Record<'name' | 'paper' | 'shipped' | 'meaning' | 'range', string>[] {
  return Object.entries(parameters).map(([name, [{ range }, meaning]]) => {
    const defaultIn = (profile: Profile): string =>
      kinds.valueText(scenarioOf({ profile })[parameterCalled(name)] ?? 'none');
    return { name, paper: defaultIn('paper'), shipped: defaultIn('shipped'), meaning, range };
  });
}

/** @throws RangeError if there is no such parameter */
export function parameterCalled(name: string): keyof Scenario {
  const names = Object.keys(parameters) as (keyof Scenario)[]; // by its type
  const found = names.find((each) => each === name);
  if (found !== undefined) return found;
  const similar = names.filter((each) => each.toLowerCase().startsWith(name.toLowerCase().slice(0, 5)));
  const expected = similar.length > 0 ? similar : names;
  throw new RangeError(`unknown parameter '${name}': expected one of ${expected.join(', ')}`);
}

/**
 * Reads a value as the command line has it. A single number of elements or users is for each of the `lans`.
 * @throws RangeError
 */
export function readParameter(name: string, text: string, lans = 1): Partial<Scenario> {
  const [kind] = parameters[parameterCalled(name)];
  if (text === 'none' && !(name in scenarioDefaults)) return {}; // an optional one stays unset
  const value = kind.read(
    kind === kinds.perLan && !text.includes('+') ? Array(lans).fill(text).join('+') : text,
  );
  if (!kind.accepts(value)) throw new RangeError(`${name}: expected ${kind.range}, got '${text}'`);
  return { [name]: value };
}

/** @throws RangeError */
export function checkValue(name: string, value: unknown): void {
  const [kind] = parameters[parameterCalled(name)];
  if (!kind.accepts(value))
    throw new RangeError(`${name}: expected ${kind.range}, got ${kinds.shown(value)}`);
}

/** Requests, restarts and other steps of a run. This many take some minutes. */
const mostSteps = 2e7;

/** @throws RangeError for an unknown parameter, a value out of range, or a run that would never end */
export function checkScenario(scenario: Scenario): void {
  const { workload, measuredMs } = scenario;
  for (const [name, value] of Object.entries(scenario))
    if (name !== 'measuredMs' || measuredMs !== workload?.durationMs) checkValue(name, value);
  if (workload !== undefined) {
    checkReplay(scenario, workload);
    checkEvents(scenario);
    return;
  }
  refuseReplayParameters(scenario);
  const { elements, users, registrarsPerLan } = scenario;
  if (elements.length !== users.length)
    throw new RangeError(
      `users: expected as many LANs as in elements (${elements.length}), got ${users.length}`,
    );
  if (sum(elements) < 1 || sum(users) < 1)
    throw new RangeError('elements, users: expected at least one element and one user');
  if (registrarsPerLan * elements.length > 100)
    throw new RangeError('registrarsPerLan: expected at most 100 registrars in all LANs together');
  checkEvents(scenario);
  for (const [names, steps] of Object.entries(stepsOf(scenario)))
    if (steps > mostSteps)
      throw new RangeError(
        `${names}, measuredMs: expected at most ${mostSteps} steps in a run, got ${Math.round(steps)}`,
      );
}

function checkEvents({ events, elements, measuredMs }: Scenario): void {
  const running = [...elements];
  for (const { atMs, action, elements: some, lan = 0 } of events.toSorted(
    (one, other) => one.atMs - other.atMs,
  )) {
    const before = running[lan];
    if (before === undefined)
      throw new RangeError(`events: expected a LAN below ${running.length}, got ${lan}`);
    if (atMs >= measuredMs)
      throw new RangeError(`events: expected a time below measuredMs (${measuredMs}), got ${atMs}`);
    if (action !== 'start' && some > before)
      throw new RangeError(
        `events: cannot ${action} ${some} elements at ${atMs} ms: LAN ${lan} has ${before}`,
      );
    running[lan] = action === 'start' ? before + some : before - some;
  }
}

/** How often things happen in a run, by the parameters that decide it. */
function stepsOf(scenario: Scenario): Record<string, number> {
  const totalMs = scenario.warmUpMs - headStartsMs + scenario.measuredMs;
  const elementsMs = sum(scenario.elements) * totalMs;
  const requests = (sum(scenario.users) * totalMs) / requestIntervalMs(scenario);
  const work = Math.min(
    requests * scenario.calculationsPerRequest,
    (elementsMs * scenario.calculationsPerSecond) / 1_000,
  );
  return {
    'calculationsPerRequest, targetUtilization': requests,
    meanUptimeMs: elementsMs / scenario.meanUptimeMs,
    'elements, warmUpMs': elementsMs / 280_000, // they renew their registrations
    calculationsPerCookie: sendsCookies(scenario) ? work / scenario.calculationsPerCookie : 0,
  };
}
