/** In timeouts: how long the recent latency remembers, how long the usual one does, and how much its first value weighs. */
const memory = { recent: 1 / 8, usual: 10, first: 1 / 10 };
/**
 * A delay begins above the usual latency by the sum of three margins: a share of that latency, a multiple of its usual variation, and a
 * share of the timeout. Waits that overtake each other do not look like a queue, so they need a larger margin. A delay ends at half of it.
 */
const margin = { inOrder: 0.2, outOfOrder: 2, variations: 6, timeoutShare: 1 / 30 };
/** Durations below this share of the timeout all count as quick. */
export const quickShare = 1 / 100;

export interface LatencySample {
  readonly tookMs: number;
  readonly timeoutMs: number;
  /** Whether the operation's waits have lately ended in the order of their starts. */
  readonly isInOrder: boolean;
  /** While the server rejects calls: the latency of the operations that it limits. */
  readonly overloadMs: number | undefined;
}

/** How long an operation has lately taken, compared with what is usual for it. */
export class Latency {
  isDelayed = false;
  usualMs = 0;
  /** By how much the recent latency falls below the usual one, on average. Rises do not count, since they may be a growing queue. */
  #variationMs = 0;
  /** For how long those two have been learned. */
  #ageTimeouts = 0;
  /** Moving averages of the durations and of their squares. */
  #meanMs = 0;
  #meanSquare = 0;
  #samples = 0;
  #lastAtMs = 0;

  add(sample: LatencySample, nowMs: number): void {
    const { tookMs, timeoutMs, overloadMs } = sample;
    const elapsedTimeouts = this.#samples === 0 ? 0 : Math.min(1, (nowMs - this.#lastAtMs) / timeoutMs);
    const weight = Math.max(1 / ++this.#samples, Math.min(1 / 2, elapsedTimeouts / memory.recent));
    this.#lastAtMs = nowMs;
    this.#meanMs += weight * (tookMs - this.#meanMs);
    this.#meanSquare += weight * (tookMs * tookMs - this.#meanSquare);
    // Long waits weigh more, so that cache hits do not hide a queue behind the misses.
    const recentMs = this.#meanSquare / Math.max(this.#meanMs, 2 * quickShare * timeoutMs);
    if (this.#samples === 1 && overloadMs === undefined) this.usualMs = recentMs;
    this.isDelayed = this.#staysLimited(sample, recentMs) || recentMs > this.#thresholdMs(sample);
    if (this.isDelayed && (overloadMs !== undefined || recentMs > timeoutMs)) return;
    this.#ageTimeouts = Math.min(memory.usual, this.#ageTimeouts + elapsedTimeouts);
    const usualWeight = elapsedTimeouts / (this.#ageTimeouts + memory.first);
    this.#variationMs += usualWeight * (Math.max(0, this.usualMs - recentMs) - this.#variationMs);
    this.usualMs += usualWeight * (recentMs - this.usualMs);
  }

  /** A limit that works keeps the queue short. If that set the operation free, the queue would be back at once. */
  #staysLimited({ isInOrder, overloadMs }: LatencySample, recentMs: number): boolean {
    return this.isDelayed && isInOrder && overloadMs !== undefined && recentMs > overloadMs / 2;
  }

  #thresholdMs({ timeoutMs, isInOrder }: LatencySample): number {
    const { usualMs } = this;
    const marginMs =
      (isInOrder ? margin.inOrder : margin.outOfOrder) * usualMs +
      margin.variations * this.#variationMs +
      margin.timeoutShare * timeoutMs;
    const mostMs = isInOrder ? Math.min(timeoutMs, (usualMs + timeoutMs) / 2) : timeoutMs;
    return Math.min(usualMs + (this.isDelayed ? marginMs / 2 : marginMs), mostMs);
  }
}
