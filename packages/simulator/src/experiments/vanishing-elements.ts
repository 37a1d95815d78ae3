import { vary } from '../experiment.ts';
import type { Margins, Place, Reading, Value } from '../experiment.ts';
import { falling } from '../margins.ts';
import type { Scenario } from '../scenario.ts';

// What the experiments have in common of T. Dreibholz, E. P. Rathgeb: "Overview and Evaluation of the Server Redundancy and Session Failover Mechanisms in the
// Reliable Server Pooling Framework", IJAIT 2009. Most of them were published in "Reliable Server Pooling: A Novel IETF Architecture for
// Availability-Sensitive Services", ICDS 2008, too.
//
// Where the authors' simulation scripts differ from the text of IJAIT 2009, the figures follow the scripts:
// - The text has a state cookie after 1e6 calculations, the figures after 1e7. With the text's value, the published utilizations of 43.5, 45 and 47 %
//   become about 40.5 %: `sim run session-monitoring --set calculationsPerCookie=1e6`.
// - The text ignores failure reports. Except in element-monitoring, failure-reports and short-and-long, the first report removes a vanished element.
// - The text has keep-alives and timeouts of 1 s, and so have the figures in which elements vanish. The defaults of a scenario are the scripts' 50 s.
// short-and-long and failover-mechanisms illustrate conclusions that have no figure in the papers.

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
