import { hostNames, hostOf } from './table.ts';
import type { Phase } from './table.ts';

/** The requests that begin within this time are judged. */
export const windowMs = 8_000;
/** A request that takes longer has waited for a server that does not work. */
export const slowMs = 1_900;

const shareTolerance = 0.15;
/** Ten paced ones, and those with which a client follows the pool or retests its servers. */
const maxLookupsPerSecond = 15;

export interface Observation {
  /** For each request, the server that has answered it within `slowMs`, or else null. */
  readonly answers: readonly (string | null)[];
  readonly lookups: number;
  /** The lookups that a request may make besides the shared ones. Only new sessions have any. */
  readonly lookupsPerRequest: number;
}

export interface Problem {
  readonly invariant: 'requests-served' | 'hosts-get-their-share' | 'lookups-bounded';
  readonly what: string;
}

/** What is wrong with one client's requests in one phase. */
export function judge({ working }: Phase, { answers, lookups, lookupsPerRequest }: Observation): Problem[] {
  const problems: Problem[] = [];
  const maxLookups = (maxLookupsPerSecond * windowMs) / 1_000 + lookupsPerRequest * answers.length;
  if (lookups > maxLookups)
    problems.push({
      invariant: 'lookups-bounded',
      what: `${lookups} lookups, expected at most ${maxLookups}`,
    });
  const workingCount = hostNames.reduce((sum, host) => sum + working[host], 0);
  if (workingCount === 0) return problems;

  const served = answers.filter((server) => server !== null);
  if (served.length === 0 || served.length < answers.length)
    problems.push({
      invariant: 'requests-served',
      what: `${served.length} of ${answers.length} were served in time`,
    });
  for (const host of hostNames) {
    const count = served.filter((server) => hostOf(server) === host).length;
    const expected = (served.length * working[host]) / workingCount;
    if (Math.abs(count - expected) <= shareTolerance * served.length) continue;
    const what = `host ${host} got ${count} of ${served.length} requests, expected ${Math.round(expected)}`;
    problems.push({ invariant: 'hosts-get-their-share', what });
  }
  return problems;
}
