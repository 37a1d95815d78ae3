import type { Host } from '../port/host.ts';

/**
 * A uniformly distributed integer from 0 to `end` - 1, where `end` is at most 2 ** 32. Surplus values are drawn again,
 * so the distribution is exact.
 */
export function randomBelow(host: Host, end: number): number {
  const limit = 2 ** 32 - (2 ** 32 % end);
  for (;;) {
    const value = host.randomUint32();
    if (value < limit) return value % end;
  }
}

/** A uniformly distributed number from 0 to below 1, with 53 random bits. */
export function randomFraction(host: Host): number {
  return ((host.randomUint32() >>> 5) * 2 ** 26 + (host.randomUint32() >>> 6)) / 2 ** 53;
}
