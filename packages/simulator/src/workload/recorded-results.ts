// What the clients of a recording experienced, for comparison with the predictions.
import type { Measure } from '../measures.ts';
import type { Recording } from './recording.ts';

/** In the units of the measures: seconds, and percent for `failed`. */
export type RecordedResults = Readonly<
  Record<Extract<Measure, 'handlingTime' | 'p50' | 'p95' | 'p99' | 'failed'>, number>
>;

export function recordedResultsOf({ requests }: Recording): RecordedResults {
  const served = requests.filter(({ wasServed }) => wasServed);
  const timesMs = Float64Array.from(served, ({ waitMs, durationMs }) => waitMs + durationMs).sort();
  const percentile = (share: number): number =>
    (timesMs[Math.ceil(share * served.length) - 1] ?? NaN) / 1_000;
  return {
    handlingTime: timesMs.reduce((total, ms) => total + ms, 0) / served.length / 1_000,
    p50: percentile(0.5),
    p95: percentile(0.95),
    p99: percentile(0.99),
    failed: (100 * (requests.length - served.length)) / requests.length,
  };
}

export function secondsText(seconds: number): string {
  return `${seconds < 100 ? seconds.toPrecision(3) : Math.round(seconds)} s`;
}
