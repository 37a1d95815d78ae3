// Tests the model of a replay against a recording: all servers form one pool, and requests wait only at them.
// A log does not name its policy, so the recorded servers are replayed with the usual ones until the recorded mean is explained.
import { scenarioOf, sum } from '../scenario.ts';
import type { Scenario, Workload } from '../scenario.ts';
import { recordedResultsOf, secondsText } from './recorded-results.ts';
import type { Recording } from './recording.ts';
import { Replay, sizesIn } from './replay.ts';
import { wasBalanced } from './routing.ts';
import { byServer, fewestForSpeed } from './sizes.ts';
import { recordingOf } from './workload.ts';

/** With fewer requests, chance decides the mean. */
const fewestRequests = 200;
/** Servers of one pool rarely differ more in speed. */
const usualSpeedRatio = 3;
/** Means and counts agree if they differ by less than this factor. */
const tolerance = 1.25;
/** Logs round their times, and a proxy needs some time itself. */
const slackSeconds = 0.002;

/** Most balancers are between the best and the worst of these. Random choices get three seeds, since their results vary most. */
const otherPolicies = [
  'least-connections',
  'weighted-least-connections',
  'random',
  'random',
  'random',
] as const;
/** These can be far worse than any balancer, so they explain only a mean near their own. */
const herdingPolicies = ['least-used', 'priority'] as const;

const separateAdvice =
  "the log may have several services or sticky clients, and then the predictions are wrong. Replay only one service's lines, or set recordedSpeeds if these servers are one pool";

/** @returns why the recording speaks against the model, if it does */
export function poolMisfitOf(scenario: Scenario, workload: Workload): string | undefined {
  const recording = recordingOf(workload);
  if (recording.services === 'several') return undefined; // the reader has warned already
  return speedMisfitOf(scenario, recording) ?? meanMisfitOf(scenario, workload, recording);
}

/** For each server that served for only a part of the recording, as around a deployment: that part, from 0 to 1. */
export function partTimeSharesOf({ requests }: Recording): number[] {
  const served = requests.filter(({ wasServed }) => wasServed);
  const arrivalOf = (index = 0): number => served[index]?.arrivalMs ?? 0;
  return byServer(served)
    .filter(({ length }) => length >= fewestForSpeed)
    .map((indexes) => (arrivalOf(indexes.at(-1)) - arrivalOf(indexes[0])) / (requests.at(-1)?.arrivalMs ?? 0))
    .filter((share) => share < 0.75);
}

function speedMisfitOf(scenario: Scenario, recording: Recording): string | undefined {
  if (scenario.recordedSpeeds !== undefined) return undefined;
  const { speeds, speedError } = sizesIn(scenario, recording);
  const ratio = Math.max(...speeds) / Math.min(...speeds);
  if (ratio <= usualSpeedRatio * (1 + speedError)) return undefined;
  const slow = belowWidestGap(speeds);
  if (wasBalanced(recording.requests, slow)) return undefined;
  return `requests took up to ${ratio.toFixed(1)} times as long at ${namesOf(slow, recording)} as at other servers: ${separateAdvice}`;
}

function meanMisfitOf(scenario: Scenario, workload: Workload, recording: Recording): string | undefined {
  if (recording.isSpread || recording.requests.length < fewestRequests) return undefined;
  const recorded = recordedResultsOf(recording).handlingTime;
  const isWithin = (means: readonly number[]): boolean =>
    recorded >= Math.min(...means) / tolerance - slackSeconds &&
    recorded <= Math.max(...means) * tolerance + slackSeconds;
  const partTime = partTimeSharesOf(recording);
  const meanServers = Math.max(1, Math.round(workload.servers - partTime.length + sum(partTime)));
  const recordedPool = { ...scenario, elements: [meanServers] };
  const roundRobin = replayedSeconds(recordedPool, workload, 'round-robin');
  if (isWithin([roundRobin])) return undefined;

  const misfit = `the log does not fit the model: its mean is ${secondsText(recorded)}, but`;
  const isOnePool = recording.services === 'one' || scenario.recordedSpeeds !== undefined;
  const underused = isOnePool || partTime.length > 0 ? undefined : underusedServersOf(recording);
  if (underused !== undefined)
    return `${misfit} round robin gives ${secondsText(roundRobin)}. Fewer requests went to ${namesOf(underused, recording)}, even while they were not busy: ${separateAdvice}`;

  const means = [roundRobin];
  for (const [seed, policy] of otherPolicies.entries()) {
    means.push(replayedSeconds(recordedPool, workload, policy, seed));
    if (isWithin(means)) return undefined;
  }
  if (herdingPolicies.some((policy) => isWithin([replayedSeconds(recordedPool, workload, policy)])))
    return undefined;
  const range = new Set([Math.min(...means), Math.max(...means)].map(secondsText));
  return `${misfit} the usual policies give ${[...range].join(' to ')} on the same servers. Before you trust the predictions, check concurrency, and look for several services, sticky clients, retries or a queue in the proxy`;
}

/** The mean handling time on `elements` of the recorded servers, whatever other speeds and events the study tries. */
function replayedSeconds(
  scenario: Scenario,
  workload: Workload,
  policy: Scenario['policy'],
  seed = 1,
): number {
  const { concurrency = 'shared', recordedConcurrency = concurrency, recordedSpeeds } = scenario;
  const asRecorded = scenarioOf({
    workload,
    policy,
    elements: scenario.elements,
    concurrency: recordedConcurrency,
    ...(recordedSpeeds && { recordedSpeeds }),
  });
  return new Replay(asRecorded, workload, seed).run().handlingTimeMs / 1_000;
}

/** The servers that got fewer requests than the others, unless chance or a balancer explains it. */
function underusedServersOf({ requests }: Recording): ReadonlySet<number> | undefined {
  const counts = byServer(requests).map(({ length }) => length);
  const [fewest, most] = [Math.min(...counts), Math.max(...counts)];
  if (most < tolerance * fewest || most - fewest < 5 * Math.sqrt(most + fewest)) return undefined;
  const underused = belowWidestGap(counts);
  return wasBalanced(requests, underused) ? undefined : underused;
}

/** Splits the values where two neighbours differ by the largest factor. @returns the indexes of the lower ones */
function belowWidestGap(values: readonly number[]): ReadonlySet<number> {
  const sorted = values.toSorted((one, other) => one - other);
  const gaps = sorted.map((value, index) => (sorted[index + 1] ?? value) / value);
  const limit = sorted[gaps.indexOf(Math.max(...gaps))] ?? 0;
  return new Set(values.flatMap((value, index) => (value <= limit ? index : [])));
}

function namesOf(group: ReadonlySet<number>, { servers }: Recording): string {
  const names = servers.filter((_, server) => group.has(server));
  return `${names.slice(0, 3).join(', ')}${names.length > 3 ? ', …' : ''}`;
}
