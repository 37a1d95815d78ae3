import type { Host } from '../port/host.ts';

/** A pause that doubles with each failure in a row, from `min` to `max` milliseconds. */
export interface BackOffMs {
  readonly min: number;
  readonly max: number;
}

/** @param earlierFailures how many failures in a row came before the one that this pause follows */
export function backOffMs({ min, max }: BackOffMs, earlierFailures: number): number {
  return Math.min(max, min * 2 ** earlierFailures);
}

/** Shortens a pause at random by up to half, so that those who failed together do not return together. */
export function withJitterMs(pauseMs: number, host: Pick<Host, 'randomUint32'>): number {
  return pauseMs * (0.5 + host.randomUint32() / 2 ** 33);
}
