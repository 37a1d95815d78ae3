// A measured duration says as much about its server as about its request. This takes the server out of it.
import { RandomStream } from '@rserpool/virtual-network';
import { estimate, meanOf } from '../repetitions.ts';
import type { Concurrency } from '../scenario.ts';
import { limitsOf, paceOf } from './concurrency.ts';
import type { RecordedRequest, Recording } from './recording.ts';

/** What the recorded servers did for each request, if they worked as assumed. */
interface Service {
  /** The time that the request would have taken alone on its server. */
  readonly aloneMs: Float64Array;
  /** The requests that its server had when it came. */
  readonly met: Uint32Array;
  /** Requests that ended while they should still have been in the queue. */
  readonly overtakers: number;
}

export interface Sizes {
  /** Of each request: the time that it takes alone on a server of speed 1. */
  readonly sizesMs: Float64Array;
  /** Of the recorded servers. */
  readonly speeds: readonly number[];
  /** Half of the widest 95 % confidence interval of an estimated speed, as a share of that speed. */
  readonly speedError: number;
}

/** With fewer served requests, a server's speed cannot be told from chance, and counts as 1. */
export const fewestForSpeed = 30;
/** Logged times are whole milliseconds, so close ones may have come in the other order. */
const roundingMs = 2;

/** Follows each server through the recording, and credits the requests in work with their share of its time. */
export function serviceOf(requests: readonly RecordedRequest[], concurrency: Concurrency): Service {
  const limits = limitsOf(concurrency);
  const service = {
    aloneMs: new Float64Array(requests.length),
    met: new Uint32Array(requests.length),
    overtakers: 0,
  };
  const startsMs = Float64Array.from(requests, ({ arrivalMs, waitMs }) => arrivalMs + waitMs);
  const endsMs = Float64Array.from(
    requests,
    ({ arrivalMs, waitMs, durationMs }) => arrivalMs + waitMs + durationMs,
  );
  const at = (values: Float64Array, index = -1): number => values[index] ?? Infinity;
  const begins = new Float64Array(requests.length);
  for (const indexes of byServer(requests)) {
    const starting = indexes.toSorted((one, other) => at(startsMs, one) - at(startsMs, other));
    /** In the order of arrival, so the first ones are in work. */
    const present: number[] = [];
    let [nowMs, progress, started] = [0, 0, 0];
    const advanceTo = (ms: number): void => {
      progress += (ms - nowMs) * paceOf(limits, present.length);
      nowMs = ms;
    };
    for (const index of indexes.sort((one, other) => at(endsMs, one) - at(endsMs, other))) {
      for (
        let next = starting[started];
        at(startsMs, next) <= at(endsMs, index);
        next = starting[++started]
      ) {
        advanceTo(at(startsMs, next));
        service.met[next ?? 0] = present.length;
        begins[next ?? 0] = progress;
        present.push(next ?? 0);
      }
      advanceTo(at(endsMs, index));
      const place = present.indexOf(index);
      if (place >= limits.workers) {
        // It had the worker of the request that seemed to have begun last, and that one begins now.
        const passed = present[limits.workers - 1] ?? 0;
        const cameLater = at(startsMs, index) - at(startsMs, passed) > roundingMs;
        // A tiny request ends together with the one for whose worker it has waited.
        const wereAllBusy = present
          .slice(0, limits.workers)
          .every((other) => at(endsMs, other) - nowMs > roundingMs);
        if (cameLater && wereAllBusy) service.overtakers++;
        begins[index] = Math.max(at(begins, index), at(begins, passed));
      }
      service.aloneMs[index] = progress - at(begins, index);
      present.splice(place, 1);
      const next = present[limits.workers - 1];
      if (next !== undefined) begins[next] = progress;
    }
  }
  return service;
}

/** For each server, the indexes of its requests. */
export function byServer(requests: readonly RecordedRequest[]): number[][] {
  const groups: (number[] | undefined)[] = [];
  for (const [index, { server }] of requests.entries()) if (server >= 0) (groups[server] ??= []).push(index);
  return Array.from(groups, (indexes) => indexes ?? []);
}

/** @param givenSpeeds of the recorded servers; by default they are estimated */
export function sizesOf(
  { requests, servers }: Recording,
  concurrency: Concurrency,
  givenSpeeds: readonly number[] | undefined,
): Sizes {
  if (servers.length === 0)
    return {
      sizesMs: Float64Array.from(requests, ({ durationMs }) => durationMs),
      speeds: [],
      speedError: 0,
    };
  const { aloneMs } = serviceOf(requests, concurrency);
  const { speeds, speedError } = givenSpeeds
    ? { speeds: givenSpeeds, speedError: 0 }
    : estimateSpeeds(requests, aloneMs);
  const sizesMs = aloneMs.map((ms, index) => ms * (speeds[requests[index]?.server ?? -1] ?? 0));
  // A failed request was demand, too. It gets the size of a served one, drawn without a run's seed, so that all runs have the same requests.
  const served = sizesMs.filter((_, index) => requests[index]?.wasServed);
  const random = new RandomStream(0, 'sizes');
  for (const [index, { wasServed }] of requests.entries())
    if (!wasServed) sizesMs[index] = served[random.nextUint32() % served.length] ?? 0;
  return { sizesMs, speeds, speedError };
}

/** Policies do not see a request's size, so all servers got the same mix, and a server that needs twice the time is half as fast. The mean is 1. */
function estimateSpeeds(requests: readonly RecordedRequest[], aloneMs: Float64Array): Omit<Sizes, 'sizesMs'> {
  const times = byServer(requests).map((indexes) => {
    const timesMs = indexes.flatMap((index) => (requests[index]?.wasServed ? (aloneMs[index] ?? 0) : []));
    // The largest 1 % count less: a single giant must not make its server look slow.
    const capMs = Float64Array.from(timesMs).sort()[Math.floor(0.99 * (timesMs.length - 1))] ?? 0;
    return timesMs.length >= fewestForSpeed && capMs > 0
      ? estimate(timesMs.map((ms) => Math.min(ms, capMs)))
      : undefined;
  });
  const known = times.filter((time) => time !== undefined);
  const meanRate = meanOf(known.map(({ mean }) => 1 / mean));
  return {
    speeds: times.map((time) => (time === undefined ? 1 : 1 / time.mean / meanRate)),
    speedError: known.length < 2 ? 0 : Math.max(...known.map(({ mean, halfWidth }) => halfWidth / mean)),
  };
}
