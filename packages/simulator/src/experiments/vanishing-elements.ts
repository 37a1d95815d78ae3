import { vary } from '../experiment.ts';
import type { Margins, Place, Reading, Value } from '../experiment.ts';
import { falling } from '../margins.ts';
import type { Scenario } from '../scenario.ts';

// What the experiments have in common of T. Dreibholz, E. P. Rathgeb: "Overview and Evaluation of the Server Redundancy and Session Failover Mechanisms in the
// Reliable Server Pooling Framework", IJAIT 2009. Most of them were published in "Reliable Server Pooling: A Novel IETF Architecture for
// Availability-Sensitive Services", ICDS 2008, too.

export const policies = ['least-used', 'round-robin', 'random'] as const;
export const policy = vary('policy', 'policy', policies, (name) => ({ policy: name }));

/** Elements vanish, and everybody watches everybody closely. */
export const vanishing = {
  cleanShutdowns: 0,
  elementKeepAliveMs: 1_000,
  elementKeepAliveTimeoutMs: 1_000,
  sessionKeepAliveMs: 1_000,
  sessionKeepAliveTimeoutMs: 1_000,
  requestTimeoutMs: 1_000,
  reportsUntilRemoval: 1,
  meanUptimeMs: 50_000,
} satisfies Partial<Scenario>;

/** Whether least used is the fastest policy and random the slowest, at each of these places of a figure. */
export function areRanked({ speed }: Reading, places: readonly Place[]): Margins {
  return places.map((place) => falling(policies.map((name) => speed(name, ...place))));
}

/** Each pair of a value of the second parameter and one of x. */
export function pairs(seconds: readonly Value[], xs: readonly Value[]): Place[] {
  return seconds.flatMap((second) => xs.map((x) => [second, x]));
}
