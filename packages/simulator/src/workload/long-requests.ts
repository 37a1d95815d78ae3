// A log cannot tell a stream that stays open from a request that keeps its server busy.
import { sum } from '../scenario.ts';
import { secondsText } from './recorded-results.ts';
import type { Recording } from './recording.ts';

/** A very long request exceeds both of these. */
const longMs = 5_000;
const longTimesMedian = 30;
/** More long requests than this are usual for the service, or have waited at an overloaded server. */
const maxShareOfRequests = 0.1;
const minShareOfTime = 0.15;

/** @returns a warning if a few very long requests hold a large share of the measured time */
export function longRequestsWarning({ requests, isMeasured }: Recording): string | undefined {
  if (!isMeasured) return undefined;
  const timesMs = requests.filter(({ wasServed }) => wasServed).map(({ durationMs }) => durationMs);
  const medianMs = Float64Array.from(timesMs).sort()[Math.floor(timesMs.length / 2)] ?? 0;
  const limitMs = Math.max(longMs, longTimesMedian * medianMs);
  const long = timesMs.filter((ms) => ms > limitMs);
  const share = long.length === 0 ? 0 : sum(long) / sum(timesMs);
  if (share < minShareOfTime || long.length > maxShareOfRequests * timesMs.length) return undefined;
  return `${long.length} of ${timesMs.length} requests took over ${secondsText(limitMs / 1_000)} each, and hold ${Math.round(100 * share)} % of the recorded time. The replay counts that time as work. If they are event streams, long polls or slow downloads, the predictions are wrong: remove their lines`;
}
