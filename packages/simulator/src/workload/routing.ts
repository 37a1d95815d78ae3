// Tells from a recording whether one balancer chose between two groups of servers. A balancer either takes turns or avoids load.
// If the content of each request decided, as between two services, the choices show neither pattern.
import { meanOf } from '../repetitions.ts';
import type { RecordedRequest } from './recording.ts';

/** Whether requests were evidently balanced between this group and the other servers. Random choices leave no such evidence. */
export function wasBalanced(requests: readonly RecordedRequest[], group: ReadonlySet<number>): boolean {
  const placed = requests.filter(({ server }) => server >= 0);
  const choices = placed.map(({ server }) => (group.has(server) ? 1 : 0));
  return takesTurns(choices) || avoidsLoad(choices, loadSharesOf(placed, group));
}

/** Round robin, with or without weights, gives the group nearly the same share of any series of requests. */
function takesTurns(choices: readonly number[]): boolean {
  const length = Math.ceil(Math.sqrt(choices.length));
  const shares = Array.from({ length: Math.floor(choices.length / length) }, (_, index) =>
    meanOf(choices.slice(index * length, (index + 1) * length)),
  );
  const varianceByChance = covariance(choices, choices) / length;
  return covariance(shares, shares) < varianceByChance / 3;
}

/** Least connections and its relatives choose the group less often while it is busy. Chance explains three standard errors. */
function avoidsLoad(choices: readonly number[], loads: readonly number[]): boolean {
  const standardError = Math.sqrt((covariance(choices, choices) * covariance(loads, loads)) / choices.length);
  return covariance(choices, loads) < -3 * standardError;
}

/** At each arrival, the group's share of the open requests. It is a half while all servers are idle. */
function loadSharesOf(requests: readonly RecordedRequest[], group: ReadonlySet<number>): number[] {
  const endOf = (request: RecordedRequest | undefined): number =>
    request ? request.arrivalMs + request.waitMs + request.durationMs : Infinity;
  const ending = requests.toSorted((one, other) => endOf(one) - endOf(other));
  let [ended, openInGroup] = [0, 0];
  return requests.map(({ arrivalMs, server }, arrived) => {
    for (; endOf(ending[ended]) < arrivalMs; ended++)
      if (group.has(ending[ended]?.server ?? -1)) openInGroup--;
    const share = arrived === ended ? 0.5 : openInGroup / (arrived - ended);
    if (group.has(server)) openInGroup++;
    return share;
  });
}

function covariance(xs: readonly number[], ys: readonly number[]): number {
  return meanOf(xs.map((x, index) => x * (ys[index] ?? 0))) - meanOf(xs) * meanOf(ys);
}
