import { sum } from './scenario.ts';

/** What is counted while it is measured. Times are sums in milliseconds, work is in calculations. */
export class Counts {
  offeredRequests = 0;
  /** Of new requests. */
  offeredCalculations = 0;
  /** Done by elements, whether it was lost later or not. */
  usedCalculations = 0;
  /** Covered by state cookies or by results: no failure can destroy it. */
  savedCalculations = 0;
  /** Of completed requests. */
  completedCalculations = 0;
  /** Of each completed request, from its arrival at its user. */
  readonly handlingTimesMs: number[] = [];
  /** Their sessions have given up. */
  failedRequests = 0;
  /** From when a user began with a request until an element accepted it. */
  startupMs = 0;
  startups = 0;
  /** An element accepted a request that another one had accepted before. */
  failovers = 0;
  /** For which elements were in service; that of a fast element counts more. */
  uptimeMs = 0;
}

/** Results of one run. Shares are fractions from 0 to 1. Stored tables may lack the optional ones. */
export interface Results {
  /** Work done, as a share of what the elements could have done. */
  readonly utilization: number;
  /** Work of completed requests by their handling time, as a share of the mean element's speed: what a user sees. */
  readonly handlingSpeed: number;
  readonly offeredLoad: number;
  /** Work done for each unit of work that was not lost: above 1 where failures destroy some. */
  readonly workOverhead: number;
  readonly handlingTimeMs: number;
  readonly startupDelayMs: number;
  readonly failoversPerRequest: number;
  /** The number of completed requests. */
  readonly requests: number;
  /** Work done, as a share of the work that was asked for. */
  readonly workDone?: number;
  readonly handlingTimeP50Ms?: number;
  readonly handlingTimeP95Ms?: number;
  readonly handlingTimeP99Ms?: number;
  /** Requests that have arrived, less those that have ended. Near 0 in a steady state. */
  readonly queueGrowth?: number;
  /** Requests that have given up or, with a workload, were refused or lost with their server. The handling times are those of the others. */
  readonly failedRequests?: number;
  /** Only with a workload: each server's speed, and its share of the completed requests. Servers count from 1. */
  readonly [ofServer: `server${'Speed' | 'Share'}${number}`]: number;
}

export function resultsOf(
  counts: Counts,
  calculationsPerSecond: number,
  elementCount: number,
  measuredMs: number,
): Results {
  const perMs = calculationsPerSecond / 1_000;
  const requests = counts.handlingTimesMs.length;
  const handlingMs = sum(counts.handlingTimesMs);
  const sortedMs = Float64Array.from(counts.handlingTimesMs).sort();
  const percentileMs = (percent: number): number =>
    sortedMs[Math.ceil((percent * requests) / 100) - 1] ?? NaN;
  return {
    utilization: counts.usedCalculations / (counts.uptimeMs * perMs),
    handlingSpeed: counts.completedCalculations / (handlingMs * perMs),
    offeredLoad: counts.offeredCalculations / (elementCount * measuredMs * perMs),
    workOverhead: counts.usedCalculations / counts.savedCalculations,
    handlingTimeMs: handlingMs / requests,
    startupDelayMs: counts.startupMs / counts.startups,
    failoversPerRequest: counts.failovers / requests,
    requests,
    workDone: counts.usedCalculations / counts.offeredCalculations,
    handlingTimeP50Ms: percentileMs(50),
    handlingTimeP95Ms: percentileMs(95),
    handlingTimeP99Ms: percentileMs(99),
    queueGrowth: counts.offeredRequests - requests - counts.failedRequests,
    failedRequests: counts.failedRequests,
  };
}
