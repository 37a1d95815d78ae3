import { setImmediate } from 'node:timers/promises';
import { estimate } from '../repetitions.ts';
import { headStartsMs, sum } from '../scenario.ts';
import { simulate } from '../simulation.ts';
import type { Measurement } from './measure.ts';
import * as setup from './setup.ts';
import type { ByPolicy, ComparedPolicy, Phase, Timetable } from './setup.ts';

/** Mean handling times, and the share of least used's that LU-DPF saves. */
export interface Times {
  readonly leastUsedMs: number;
  readonly leastUsedDpfMs: number;
  readonly gain: number;
}

export interface MeasuredTimes extends Times {
  /** Half of the gain's 95 % confidence interval. */
  readonly gainHalfWidth: number;
  /** Of each policy. */
  readonly requests: number;
  readonly latenessMs: number;
}

export interface TableRow {
  readonly phase: string;
  readonly paper: Times;
  readonly simulated: Times;
  readonly measured: MeasuredTimes;
}

export interface Verdicts {
  /** Undecided if the interval of a gain includes 0. */
  readonly dpfWins: 'yes' | 'no' | 'undecided';
  /** Whether the largest deviation is within {@link tolerance}. */
  readonly agreesWithSimulation: 'yes' | 'no';
  /** Of a measured time from the simulated one, as a share of that. */
  readonly largestDeviation: number;
}

export const tolerance = 0.1;
/** Requests that follow each other meet the same queues, but means of longer stretches are nearly independent. */
const batchesPerPhase = 10;

function timesOf(means: ByPolicy<number>): Times {
  const { 'least-used': leastUsedMs, 'least-used-dpf': leastUsedDpfMs } = means;
  return { leastUsedMs, leastUsedDpfMs, gain: 1 - leastUsedDpfMs / leastUsedMs };
}

export function measuredTimes(measurement: Measurement, timetable: Timetable, phase: number): MeasuredTimes {
  const batches = Array.from({ length: batchesPerPhase }, () => setup.byPolicy((): number[] => []));
  for (const { policy, arrivedAtMs, handlingMs } of measurement.requests) {
    const place = timetable.placeOf(arrivedAtMs);
    if (place?.phase === phase) batches[Math.floor(place.share * batchesPerPhase)]?.[policy].push(handlingMs);
  }
  const all = setup.byPolicy((policy) => batches.flatMap((batch) => batch[policy]));
  const times = timesOf(setup.byPolicy((policy) => sum(all[policy]) / all[policy].length));
  // The gain is a ratio of sums, so its error is that of what each batch leaves unexplained by this ratio.
  const residues = batches.map(
    (batch) => sum(batch['least-used-dpf']) - (1 - times.gain) * sum(batch['least-used']),
  );
  return {
    ...times,
    gainHalfWidth: (estimate(residues).halfWidth * batchesPerPhase) / sum(all['least-used']),
    requests: all['least-used'].length,
    latenessMs: measurement.latenessMs[phase] ?? NaN,
  };
}

/** The steady state of a phase, which the measurement reaches within its margin. */
function simulatedTimeMs({ elements }: Phase, policy: ComparedPolicy, measuredMs: number): number {
  const users = setup.regions.map(() => setup.usersPerRegion);
  const offeredPerSecond = (1_000 * sum(users) * setup.calculationsPerRequest) / setup.requestIntervalMs;
  const scenario = {
    profile: 'shipped',
    policy,
    elements,
    users,
    targetUtilization: offeredPerSecond / (sum(elements) * setup.calculationsPerSecond),
    calculationsPerRequest: setup.calculationsPerRequest,
    calculationsPerSecond: setup.calculationsPerSecond,
    loadPerDistanceMs: setup.loadPerDistanceMs,
    lanDelayMs: setup.lanDelayMs,
    wanDelayMs: setup.wanDelayMs,
    distanceStepMs: setup.distanceStepMs,
    warmUpMs: headStartsMs + 60_000,
    measuredMs,
  } as const;
  return simulate(scenario, 1).handlingTimeMs;
}

/** Simulates the phases, which takes a processor: so it must not run beside a measurement. */
export async function compare(
  measurement: Measurement,
  timetable: Timetable,
  signal: AbortSignal,
): Promise<TableRow[]> {
  // Much longer than the measurement, so that its own error matters little.
  const simulatedMs = Math.min(Math.max(36 * timetable.measuredMs, 300_000), 3_600_000);
  const rows: TableRow[] = [];
  for (const [index, phase] of setup.phases.entries()) {
    await setImmediate(undefined, { signal });
    const alike = setup.phases.findIndex(({ elements }) => String(elements) === String(phase.elements));
    const simulated =
      rows[alike]?.simulated ??
      timesOf(setup.byPolicy((policy) => simulatedTimeMs(phase, policy, simulatedMs)));
    const measured = measuredTimes(measurement, timetable, index);
    rows.push({ phase: phase.name, paper: timesOf(phase.paperMs), simulated, measured });
  }
  return rows;
}

export function verdictsOf(rows: readonly TableRow[]): Verdicts {
  const wins = rows.every(({ measured }) => measured.gain > measured.gainHalfWidth);
  const loses = rows.some(({ measured }) => measured.gain < -measured.gainHalfWidth);
  const deviations = rows.flatMap(({ measured, simulated }) => [
    Math.abs(measured.leastUsedMs / simulated.leastUsedMs - 1),
    Math.abs(measured.leastUsedDpfMs / simulated.leastUsedDpfMs - 1),
  ]);
  const largestDeviation = Math.max(...deviations);
  const otherwise = loses ? 'no' : 'undecided';
  return {
    dpfWins: wins ? 'yes' : otherwise,
    agreesWithSimulation: largestDeviation <= tolerance ? 'yes' : 'no',
    largestDeviation,
  };
}
