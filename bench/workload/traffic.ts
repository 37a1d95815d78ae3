import type { RandomStream } from '@rserpool/virtual-network';

export interface Request {
  readonly atMs: number;
  readonly path: string;
}

/** 30 requests a second, and bursts of 150 for a quarter of the time. Sizes are Pareto with the shape 1.5, from 25 ms to 2 s. */
export function traffic(random: RandomStream, durationMs: number): Request[] {
  const requests: Request[] = [];
  for (let [startMs, isBurst] = [0, true]; startMs < durationMs; isBurst = !isBurst) {
    const endMs = Math.min(durationMs, startMs + random.nextExponential(isBurst ? 400 : 1_200));
    for (let atMs = startMs; (atMs += random.nextExponential(1_000 / (isBurst ? 150 : 30))) < endMs;)
      requests.push({
        atMs,
        path: `/${Math.min(2_000, 25 * Math.exp(random.nextExponential(1 / 1.5))).toFixed(1)}`,
      });
    startMs = endMs;
  }
  return requests;
}
