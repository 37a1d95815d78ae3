import { scenarioDefaults } from './scenario.ts';
import type { Scenario } from './scenario.ts';
import type { Results } from './statistics.ts';

interface MeasureDefinition {
  /** With its unit, for column headings. */
  readonly title: string;
  readonly of: (run: Results, scenario: Partial<Scenario>) => number;
  /** The standard deviation to assume where a single run tells none. Default: that of a mean of exponential requests. */
  readonly noise?: (value: number, requests: number) => number;
}

/** It comes from the failures, which are rarer than requests, and from requests that are in work at both ends. */
const noiseOfLostWork = (percent: number, requests: number): number =>
  (4 * Math.abs(percent - 100)) / Math.sqrt(requests) + 300 / requests;

const definitions = {
  utilization: { title: 'utilization (%)', of: ({ utilization }) => 100 * utilization },
  speed: {
    title: "handling speed (% of an element's)",
    of: ({ handlingSpeed }) => 100 * handlingSpeed,
    // In RSPSIM's results, low speeds vary almost as much as high ones, until they are near 0.
    noise: (percent, requests) => Math.min(8 * percent, Math.max(percent, 50)) / Math.sqrt(requests),
  },
  handlingTime: { title: 'handling time (s)', of: ({ handlingTimeMs }) => handlingTimeMs / 1_000 },
  p50: { title: 'median handling time (s)', of: ({ handlingTimeP50Ms = NaN }) => handlingTimeP50Ms / 1_000 },
  p95: { title: '95th percentile (s)', of: ({ handlingTimeP95Ms = NaN }) => handlingTimeP95Ms / 1_000 },
  p99: { title: '99th percentile (s)', of: ({ handlingTimeP99Ms = NaN }) => handlingTimeP99Ms / 1_000 },
  failed: {
    title: 'failed or refused (%)',
    of: ({ requests, failedRequests = 0 }) => (100 * failedRequests) / (requests + failedRequests),
  },
  /** Unlike the utilization, it does not vary with the requests that a seed happens to give. */
  workDone: {
    title: 'work done (% of what was asked for)',
    of: ({ utilization, offeredLoad, workDone = utilization / offeredLoad }) => 100 * workDone,
    noise: noiseOfLostWork,
  },
  goodput: {
    title: 'goodput (% of the work done)',
    of: ({ workOverhead }) => 100 / workOverhead,
    noise: noiseOfLostWork,
  },
  cookies: {
    title: 'state cookies per request',
    of: (_run, scenario) => {
      const { calculationsPerRequest, calculationsPerCookie } = { ...scenarioDefaults, ...scenario };
      return calculationsPerRequest / calculationsPerCookie;
    },
    noise: () => 0,
  },
} satisfies Record<string, MeasureDefinition>;

/** What figures show and statements compare. */
export type Measure = keyof typeof definitions;

export const measures: Readonly<Record<Measure, MeasureDefinition>> = definitions;

/** What plots and the HTML report call a measure. Programs read `title` from the terminal's output, so that one cannot change. */
export function captionOf(measure: Measure): string {
  return measure === 'speed' ? 'handling speed (% of server capacity)' : measures[measure].title;
}
