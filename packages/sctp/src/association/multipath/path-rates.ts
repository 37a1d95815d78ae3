import type { Path } from '../path.ts';

/** Differences below this are noise of the machines, not of the paths. */
const shortestRoundTripMs = 1;

/** With the time in queues. */
export function roundTripMs({ timeout }: Path): number {
  return Math.max(shortestRoundTripMs, timeout.smoothedRoundTripTimeMs ?? timeout.leastRoundTripTimeMs ?? 0);
}

/** What an empty path takes. */
export function leastRoundTripMs({ timeout }: Path): number {
  return Math.max(shortestRoundTripMs, timeout.leastRoundTripTimeMs ?? 0);
}

export function bytesPerMs(path: Path): number {
  return path.congestion.windowBytes / roundTripMs(path);
}
