// The table of single requests, and their plot over time. The store keeps only totals, so the first run of each point is made again.
import { open, rename } from 'node:fs/promises';
import type { FileHandle } from 'node:fs/promises';
import { join } from 'node:path';
import { colours } from '../drawing.ts';
import { parametersOf, pointsOf } from '../experiment.ts';
import type { Experiment, Place, Value } from '../experiment.ts';
import type { ExperimentResult } from '../experiment-result.ts';
import { unpackRequests } from '../request-log.ts';
import type { LoggedRequest } from '../request-log.ts';
import { requestIntervalMs, scenarioOf, sum } from '../scenario.ts';
import type { Scenario } from '../scenario.ts';
import { tabSeparated } from '../table.ts';
import { drawTimelines, stepsOf } from '../timeline.ts';
import type { Timeline } from '../timeline.ts';
import { inThreads } from '../worker-threads.ts';
import { mostRequests } from '../workload/recording.ts';
import { writePlot } from './figure-files.ts';

/** @throws RangeError before anything runs */
export function checkRequestFiles(experiments: readonly Experiment[]): void {
  for (const experiment of experiments) {
    const scenarios = pointsOf(experiment).map(({ scenario }) => scenarioOf(scenario));
    if (scenarios.length > colours.length)
      throw new RangeError(
        `--requests: expected at most ${colours.length} points, got ${scenarios.length} in ${experiment.name}: vary fewer values`,
      );
    const isTooLong = (scenario: Scenario): boolean =>
      scenario.workload === undefined &&
      (sum(scenario.users) * scenario.measuredMs) / requestIntervalMs(scenario) > mostRequests;
    if (scenarios.some(isTooLong))
      throw new RangeError(
        `--requests: expected at most ${mostRequests} requests in a run: lower measuredMs`,
      );
  }
}

/** Writes NAME-requests.tsv and, if vega is installed, NAME-timeline.svg. @returns their paths */
export async function writeRequestFiles(
  { experiment, points }: ExperimentResult,
  folder: string,
  signal: AbortSignal | undefined,
): Promise<string[]> {
  const [table, plot] = [
    join(folder, `${experiment.name}-requests.tsv`),
    join(folder, `${experiment.name}-timeline.svg`),
  ];
  const names = parametersOf(experiment).map(({ name }) => name);
  const timelines: Timeline[] = [];
  const file = await open(`${table}.new`, 'w');
  try {
    const head = [...names, 'arrivalMs', 'sizeMs', 'server', 'endMs', 'failovers', 'outcome'];
    await file.appendFile(tabSeparated([head]));
    for (const { place, scenario } of points.filter(({ runs }) => runs.length > 0)) {
      const requests = await requestsOf(scenario, signal);
      await writeRows(file, place, requests);
      const { measuredMs, events } = scenarioOf(scenario);
      const untilMs = requests.reduce((latest, { endMs }) => (endMs > latest ? endMs : latest), measuredMs);
      const name = place.map((value, index) => `${names[index]}=${value}`).join(', ');
      timelines.push({ name, events, steps: stepsOf(requests, untilMs) });
    }
  } finally {
    await file.close();
  }
  await rename(`${table}.new`, table); // a kill must not leave half a table
  const svg = await writePlot(plot, () => drawTimelines(`Over time: ${experiment.figure}`, timelines));
  return svg === undefined ? [table] : [plot, table];
}

async function requestsOf(
  scenario: Partial<Scenario>,
  signal: AbortSignal | undefined,
): Promise<LoggedRequest[]> {
  let packed: Float64Array | undefined;
  await inThreads(1)(
    [{ scenario, seed: 1, logsRequests: true }],
    (_, ending) => {
      if ('failure' in ending) throw new Error(`--requests: ${ending.failure}`);
      packed = ending.requests;
    },
    signal,
  );
  return unpackRequests(packed ?? new Float64Array());
}

async function writeRows(file: FileHandle, place: Place, requests: readonly LoggedRequest[]): Promise<void> {
  const rowsPerWrite = 10_000;
  const toMicroseconds = (ms: number): number | string =>
    Number.isNaN(ms) ? '' : Math.round(1_000 * ms) / 1_000;
  const rowOf = ({
    arrivalMs,
    sizeMs,
    server,
    endMs,
    failovers,
    outcome,
  }: LoggedRequest): readonly Value[] => [
    ...place,
    toMicroseconds(arrivalMs),
    toMicroseconds(sizeMs),
    server || '',
    toMicroseconds(endMs),
    failovers,
    outcome,
  ];
  for (let start = 0; start < requests.length; start += rowsPerWrite)
    await file.appendFile(tabSeparated(requests.slice(start, start + rowsPerWrite).map(rowOf)));
}
