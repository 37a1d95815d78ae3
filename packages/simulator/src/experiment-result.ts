import { pointsOf } from './experiment.ts';
import type { Experiment, Margins, Reading, Statement } from './experiment.ts';
import { numbersOf } from './margins.ts';
import { Readings } from './readings.ts';
import type { PointResult } from './readings.ts';
import { fewestForRegression, meanOf } from './repetitions.ts';
import { scenarioOf } from './scenario.ts';
import type { Results } from './statistics.ts';

/** `undecided`: chance could explain either answer. */
export type Verdict = 'true' | 'false' | 'undecided';

export interface JudgedStatement extends Statement {
  readonly isTrue: boolean;
  readonly verdict?: Verdict;
  /** Its `difference`, if that describes these results. */
  readonly explanation?: string;
}

export interface ExperimentResult {
  readonly experiment: Experiment;
  readonly points: readonly PointResult[];
  readonly statements: readonly JudgedStatement[];
}

export function verdictOf({ isTrue, verdict }: JudgedStatement): Verdict {
  return verdict ?? (isTrue ? 'true' : 'false');
}

/** @param runs for each point, in the order of {@link pointsOf}; so are the `failures` */
export function resultOf(
  experiment: Experiment,
  runs: readonly (readonly Results[])[],
  failures: readonly (string | undefined)[] = [],
): ExperimentResult {
  // One estimator for all points, or curves would jump where it changes.
  const isRegressed = runs.every(({ length }) => length === 0 || length >= fewestForRegression);
  const points = pointsOf(experiment).map((point, index): PointResult => ({
    ...point,
    runs: runs[index] ?? [],
    isRegressed,
    ...(failures[index] !== undefined && { failure: failures[index] }),
  }));
  const readings = new Readings(points);
  const isAsPublished = (experiment.changes ?? []).length === 0;
  const statements = experiment.statements.map((statement): JudgedStatement => {
    const {
      holds,
      margins = (reading: Reading) => (holds(reading) ? 1 : -1),
      difference,
      exception,
    } = statement;
    const verdict = judge(margins, readings);
    const judged = { ...statement, isTrue: verdict === 'true', verdict };
    if (verdict !== 'false' || difference === undefined || !isAsPublished) return judged;
    const applies = exception === undefined || judge(exception, readings) !== 'false';
    return applies ? { ...judged, explanation: difference } : judged;
  });
  return {
    experiment,
    points: points.filter((point) => point.runs.length > 0 || point.failure !== undefined),
    statements,
  };
}

function judge(margins: (reading: Reading) => Margins, readings: Readings): Verdict {
  const estimates = readings.estimates((reading) => numbersOf(margins(reading)));
  if (estimates.every(({ mean, halfWidth }) => mean - halfWidth > 0)) return 'true';
  // One margin refutes, and among many, one is off by chance: about Bonferroni's correction. Assumed noise may be too low.
  const widening = Math.max(1 + Math.log10(estimates.length) / 2, readings.hasSingleRuns ? 2 : 1);
  return estimates.some(({ mean, halfWidth }) => mean + widening * halfWidth <= 0) ? 'false' : 'undecided';
}

/** Why a point has no numbers, or not those of a steady state. */
export type Doubt =
  'failed' | 'requests gave up' | 'no request completed' | 'few requests' | 'not steady' | 'overloaded';

export const doubtTexts: Readonly<Record<Doubt, string>> = {
  failed: 'a run has not come to its end, so the point has no numbers',
  'requests gave up':
    'speeds and times are only those of the others; the column failedRequests of the .tsv file counts them',
  'no request completed': 'a run has no result: raise measuredMs, or timeouts that are below the round trip',
  'few requests': 'runs complete fewer than 100 requests: raise measuredMs',
  'not steady': 'queues grow or drain, so speeds and times depend on the length of the run',
  overloaded: 'the workload is more work than these servers can do in its time',
};

export function doubtOf({ runs, scenario, failure }: PointResult): Doubt | undefined {
  if (failure !== undefined) return 'failed';
  if (runs.some((run) => run.requests === 0)) return 'no request completed';
  const requests = meanOf(runs.map((run) => run.requests));
  const growth = Math.abs(meanOf(runs.map(({ queueGrowth = 0 }) => queueGrowth)));
  const { targetUtilization, events, workload } = scenarioOf(scenario);
  if (workload !== undefined) return runs.some((run) => run.offeredLoad >= 1) ? 'overloaded' : undefined;
  if (runs.some(({ failedRequests = 0 }) => failedRequests > 0)) return 'requests gave up';
  const isOverloaded = targetUtilization >= 1 && events.length === 0;
  if (isOverloaded || growth > Math.max(30, 0.02 * requests)) return 'not steady';
  return requests < 100 ? 'few requests' : undefined;
}
