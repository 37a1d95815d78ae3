// Tests an assumption about servers against a recording. A request's size cannot depend on how busy its server was when it came. If it seems to,
// too much or too little waiting has been taken out of its duration.
import { meanOf } from '../repetitions.ts';
import type { Concurrency } from '../scenario.ts';
import type { RecordedRequest } from './recording.ts';
import { byServer, serviceOf } from './sizes.ts';

const counts = [1, 2, 3, 4, 6, 8, 12, 16, 24, 32, 64];
const candidates: readonly Concurrency[] = [
  'unlimited',
  'shared',
  ...counts.map((count) => `workers:${count}` as const),
  ...counts.slice(1).map((count) => `shared:${count}` as const),
];
const sampleSize = 20_000;

interface Fit {
  /** The typical size of the requests that met a busy server, relative to that of the others. */
  readonly ratio: number;
  /** The share of requests that overtook a queue. */
  readonly overtaking: number;
  /** From 1 on, more than chance and more than matters. */
  readonly misfit: number;
}

/**
 * @param mayBeIdle much of the recorded time may be no work, so the value that fits best would be a wrong one
 * @returns why the recording speaks against this concurrency, if it does
 */
export function misfitOf(
  requests: readonly RecordedRequest[],
  concurrency: Concurrency,
  mayBeIdle = false,
): string | undefined {
  const sample = busiestOf(requests);
  const { ratio, overtaking, misfit } = fitOf(sample, concurrency);
  if (misfit < 1) return undefined;
  const evidence =
    overtaking >= 0.01
      ? `${Math.round(100 * overtaking)} % of the requests ended while they should still have been waiting for a worker`
      : `requests that met a busy server come out ${ratio.toPrecision(2)} times as large as the others`;
  const problem = `the recording does not fit concurrency=${concurrency}, so the sizes are probably wrong: ${evidence}`;
  if (mayBeIdle)
    return `${problem}. Streams or slow clients may be the cause: remove their lines before you change concurrency`;
  const [best] = candidates
    .map((name) => ({ name, ...fitOf(sample, name) }))
    .sort((one, other) => one.misfit - other.misfit);
  const advice =
    best !== undefined && best.misfit < 1
      ? `concurrency=${best.name} fits. Set it only if your servers work that way, since streams and slow clients can look the same`
      : 'no other value fits either';
  return `${problem}; ${advice}`;
}

/** The consecutive requests that came in the shortest time. */
function busiestOf(requests: readonly RecordedRequest[]): readonly RecordedRequest[] {
  const spanMs = (start: number): number =>
    (requests[start + sampleSize]?.arrivalMs ?? Infinity) - (requests[start]?.arrivalMs ?? 0);
  let best = 0;
  for (let start = 0; start < requests.length; start += 100) if (spanMs(start) < spanMs(best)) best = start;
  return requests.slice(best, best + sampleSize);
}

function fitOf(requests: readonly RecordedRequest[], concurrency: Concurrency): Fit {
  const { aloneMs, met, overtakers } = serviceOf(requests, concurrency);
  // Logarithms tame heavy tails. Each server is compared with itself, so its speed does not matter.
  const [calm, busy]: [number[], number[]] = [[], []];
  for (const indexes of byServer(requests)) {
    const served = indexes.filter((index) => requests[index]?.wasServed);
    const logOf = (index: number): number => Math.log(1 + (aloneMs[index] ?? 0));
    const meanLog = meanOf(served.map(logOf));
    const meanMet = meanOf(served.map((index) => met[index] ?? 0));
    for (const index of served) ((met[index] ?? 0) > meanMet ? busy : calm).push(logOf(index) - meanLog);
  }
  const gap = Math.min(calm.length, busy.length) < 30 ? 0 : meanOf(busy) - meanOf(calm);
  const variance = meanOf([...calm, ...busy].map((value) => value ** 2));
  const error = Math.sqrt(variance / calm.length + variance / busy.length) || 0;
  const overtaking = overtakers / requests.length;
  const misfit = Math.max(Math.abs(gap) / Math.max(Math.log(1.2), 4 * error), overtaking / 0.01);
  return { ratio: Math.exp(gap), overtaking, misfit };
}
