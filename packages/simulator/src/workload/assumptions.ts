// Says what a replay rests on, and where the recording speaks against it.
import { poolElementDefaults } from '@rserpool/pool-engine';
import { pointsOf } from '../experiment.ts';
import type { Experiment } from '../experiment.ts';
import { isPolicyFile, scenarioDefaults, scenarioOf } from '../scenario.ts';
import type { Scenario, Workload } from '../scenario.ts';
import { concurrencyText } from './concurrency.ts';
import { misfitOf } from './concurrency-fit.ts';
import { longRequestsWarning } from './long-requests.ts';
import { partTimeSharesOf, poolMisfitOf } from './pool-fit.ts';
import { type RecordedResults, recordedResultsOf, secondsText } from './recorded-results.ts';
import type { Recording } from './recording.ts';
import { sizesIn } from './replay.ts';
import { byServer, fewestForSpeed } from './sizes.ts';
import { recordingOf } from './workload.ts';

/** What people need to judge the predictions. */
export interface Assumptions {
  /** How the file was read, and what is assumed about servers. */
  readonly notes: readonly string[];
  /** Why the results may mislead. */
  readonly warnings: readonly string[];
  /** Only if all points replay the same file, and it has measured durations. */
  readonly recorded?: RecordedResults;
}

/** Empty for generated requests. */
export function assumptionsOf(experiment: Experiment): Assumptions {
  const [notes, warnings] = [new Set<string>(), new Set<string>()];
  let isResized = false;
  const seen = new Set<string>();
  const resultsByFile = new Map<string, RecordedResults | undefined>();
  const given = pointsOf(experiment).map(({ scenario }) => scenario);
  const scenarios = given.map(scenarioOf);
  const areServersChosen = scenarios.some(
    ({ workload, elements, speeds }) => speeds !== undefined || elements[0] !== workload?.servers,
  );
  for (const scenario of scenarios) {
    const { workload, concurrency = 'shared', recordedConcurrency = concurrency, recordedSpeeds } = scenario;
    const key = JSON.stringify([workload, concurrency, recordedConcurrency, recordedSpeeds]);
    if (workload === undefined) continue;
    const isEqual = scenario.capacities.kind === 'equal';
    isResized ||=
      isEqual && !scenario.speeds && workload.servers > 0 && scenario.elements[0] !== workload.servers;
    if (seen.has(key)) continue;
    seen.add(key);
    const recording = recordingOf(workload);
    const longRequests = longRequestsWarning(recording);
    if (longRequests !== undefined) warnings.add(longRequests);
    const mayBeIdle = longRequests !== undefined || recording.hasSlowBodies === true;
    const measured =
      recording.servers.length === 0 ? undefined : aboutServers(scenario, workload, recording, mayBeIdle);
    const results = recording.isMeasured ? recordedResultsOf(recording) : undefined;
    resultsByFile.set(JSON.stringify(workload), results);
    for (const note of [
      `${workload.path}: ${recording.requests.length} requests in ${secondsText(workload.durationMs / 1_000)}.`,
      ...recording.notes,
      ...(results ? [recordedNote(results, recording)] : []),
      ...(measured?.notes ?? ['A size is the time that a request takes alone on a server of speed 1.']),
      `Assumed: each server ${concurrencyText(concurrency)} (concurrency=${concurrency}).`,
    ])
      notes.add(note);
    for (const warning of [...recording.warnings, ...(measured?.warnings ?? [])]) warnings.add(warning);
    const partTime = partTimeSharesOf(recording).length;
    if (partTime > 0) {
      const finding = `${partTime} of ${workload.servers} servers served for only a part of the recording, but a replay has its servers all the time`;
      if (areServersChosen) notes.add(`${finding}.`);
      else warnings.add(`${finding}: choose them with elements or speeds`);
    }
  }
  for (const note of scenarios.flatMap(reportNotes)) notes.add(note);
  if (given.some(({ workload, elements, speeds }) => workload?.servers === 0 && !elements && !speeds))
    notes.add(
      `Assumed: ${scenarioDefaults.elements.join()} servers, since the file names none: set elements or speeds.`,
    );
  if (given.some(({ workload, maxRequests }) => workload !== undefined && maxRequests !== undefined))
    notes.add('Assumed: a server is full at maxRequests times its speed.');
  if (isResized)
    notes.add(
      'A smaller pool has the first of the recorded servers, and a larger one adds servers of speed 1.',
    );
  if (notes.size > 0)
    notes.add('The intervals cover chance in the selection of servers, not errors in these assumptions.');
  const [recorded] = resultsByFile.size === 1 ? resultsByFile.values() : [];
  return { notes: [...notes], warnings: [...warnings], ...(recorded && { recorded }) };
}

function reportNotes({ workload, policy, loadReportIntervalMs }: Scenario): string[] {
  const mayReport =
    typeof policy === 'string'
      ? isPolicyFile(policy) || policy.includes('least-used')
      : policy.report !== undefined;
  if (workload === undefined || !mayReport) return [];
  return [
    `Assumed: servers report to the policy every ${loadReportIntervalMs} ms (loadReportIntervalMs). For "rserpool serve" and PoolElement, the value is ${poolElementDefaults.minimumReregistrationIntervalMs}.`,
  ];
}

function recordedNote({ handlingTime, p99 }: RecordedResults, { requests }: Recording): string {
  const failed = requests.filter(({ wasServed }) => !wasServed).length;
  return `Recorded: mean ${secondsText(handlingTime)}, 99th percentile ${secondsText(p99)}, ${failed} failed.`;
}

function aboutServers(
  scenario: Scenario,
  workload: Workload,
  recording: Recording,
  mayBeIdle: boolean,
): Assumptions {
  const { requests, servers } = recording;
  const { concurrency = 'shared', recordedConcurrency = concurrency, recordedSpeeds } = scenario;
  const { speeds, speedError } = sizesIn(scenario, recording);
  const served = requests.filter(({ wasServed }) => wasServed);
  const failed = requests.length - served.length;
  const named = speeds.slice(0, 20).map((speed, index) => `${servers[index]} ${speed.toFixed(2)}`);
  const error = `±${Math.ceil(100 * speedError)} %`;
  const notes = [
    ...(failed > 0 ? ['The failed requests arrive again, with the sizes of served ones.'] : []),
    `Speeds, ${recordedSpeeds ? 'as given' : `estimated${speedError > 0 ? ` within ${error}` : ''}`} for concurrency=${recordedConcurrency}: ${named.join(', ')}${speeds.length > 20 ? ', …' : ''}.`,
  ];
  const groups = byServer(served);
  const rare = servers.filter((_, server) => (groups[server]?.length ?? 0) < fewestForSpeed);
  const concurrencyMisfit = recording.isSpread
    ? undefined
    : misfitOf(requests, recordedConcurrency, mayBeIdle);
  const warnings = [
    concurrencyMisfit ?? poolMisfitOf(scenario, workload),
    recordedSpeeds === undefined && rare.length > 0 && servers.length > 1
      ? `${rare.length} of ${servers.length} servers served fewer than ${fewestForSpeed} requests, so their speed counts as 1: give recordedSpeeds`
      : undefined,
    speedError > 0.15
      ? `the servers' estimated speeds are unreliable, with a margin of error of up to ${Math.ceil(100 * speedError)} %: record more requests, or give recordedSpeeds`
      : undefined,
    failed > 0.01 * requests.length
      ? `${failed} of ${requests.length} recorded requests failed: if they did so because they were large, the replay has too little work`
      : undefined,
  ];
  return { notes, warnings: warnings.filter((warning) => warning !== undefined) };
}
