import type { Lateness } from './delayed-datagrams.ts';

/** The mean lateness of packets in one period, and whether it can still stay within the limit. */
export class LatenessBudget {
  readonly #limitMs: number;
  readonly #periodMs: number;
  #packets = 0;
  #sumMs = 0;

  constructor(limitMs: number, periodMs: number) {
    this.#limitMs = limitMs;
    this.#periodMs = periodMs;
  }

  get meanMs(): number {
    return this.#packets === 0 ? 0 : this.#sumMs / this.#packets;
  }

  add({ packets, sumMs }: Lateness): void {
    this.#packets += packets;
    this.#sumMs += sumMs;
  }

  /** Whether the mean would be too high even if all further packets were on time. A short hiccup is forgiven. */
  isSpent(passedMs: number): boolean {
    return this.meanMs * Math.min(1, passedMs / this.#periodMs) > this.#limitMs;
  }
}
