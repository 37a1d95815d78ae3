import type { HandlerSample, RecentHandlers } from './recent-handlers.ts';

/** So many handlers make a sign of overload. */
const evidence = 6;
/** Fewer do if they are known to take longer than usual, and the next one would need this many timeouts. */
const early = { evidence: 5, timeouts: 1 };
/** By what factors the concurrency and the latency must have grown together, within so many timeouts. */
const growth = { concurrency: 1.3, latency: 1.15, timeouts: 10 };
/** Latencies between these multiples count as the same. */
const sameLatency = { from: 0.85, to: 1.25 };
/** The share of the concurrency that proves nothing is gained. A latency above half the timeout leaves less time to find that out. */
const cut = { deep: 0.35, whileSlow: 0.85, slowLatencies: 1.25 };
/** Up to this multiple of the usual latency, nothing is left of a queue. */
const usualFactor = 1.05;
/** So few handlers do not queue behind each other. */
const few = 2;

interface Point {
  readonly concurrency: number;
  readonly latencyMs: number;
  readonly atMs: number;
}

/**
 * Tells handlers that queue for something, such as a database, from those that are merely slow. The latency of a queue follows the
 * concurrency: it grows with it, and falls when a limit cuts it.
 */
export class OverloadSigns {
  readonly #recent: RecentHandlers;
  #lowest: Point = { concurrency: Infinity, latencyMs: 0, atMs: 0 };
  /** The highest concurrency at the present latency. */
  #peak: Point = { concurrency: 0, latencyMs: 0, atMs: 0 };
  /** Whether the averages have grown since then, and whether the last handler has taken longer than those then. */
  #hasGrown = false;
  #isRising = false;

  constructor(recent: RecentHandlers) {
    this.#recent = recent;
  }

  showQueue(running: number): boolean {
    const { count, perMs, allowedMs, usualMs, areLate } = this.#recent;
    const isFarTooLong =
      this.#isRising && usualMs > 0 && count >= early.evidence && running / perMs > early.timeouts * allowedMs;
    return isFarTooLong || (count >= evidence && (this.#hasGrown || areLate));
  }

  /**
   * @param isLimiting calls have lately been rejected
   * @returns true if that has lowered the concurrency, but not the latency
   */
  observe(sample: HandlerSample, isLimiting: boolean, nowMs: number): boolean {
    const { concurrency, latencyMs } = this.#recent;
    const point = { concurrency, latencyMs, atMs: nowMs };
    this.#noteGrowth(point, sample.allowedMs);
    this.#isRising = sample.tookMs > growth.latency * this.#lowest.latencyMs;
    const change = latencyMs / this.#peak.latencyMs;
    const isSameLatency = change >= sameLatency.from && change <= sameLatency.to;
    if (!isLimiting || !isSameLatency || concurrency > this.#peak.concurrency) this.#peak = point;
    if (!isLimiting || !this.#isCutInVain(point, sample)) return false;
    this.#peak = point;
    return true;
  }

  #noteGrowth(point: Point, allowedMs: number): void {
    const isOutdated =
      this.#recent.count <= 1 || point.atMs - this.#lowest.atMs > growth.timeouts * allowedMs;
    if (isOutdated || point.concurrency < this.#lowest.concurrency) this.#lowest = point;
    this.#hasGrown =
      point.concurrency > growth.concurrency * this.#lowest.concurrency + few &&
      point.latencyMs > growth.latency * this.#lowest.latencyMs;
  }

  #isCutInVain(
    { concurrency, latencyMs, atMs }: Point,
    { runningAtStart, allowedMs }: HandlerSample,
  ): boolean {
    const peak = this.#peak;
    const isSlow = latencyMs > allowedMs / 2;
    if (isSlow && latencyMs < usualFactor * this.#recent.usualMs) return true;
    const fewest = isSlow ? 2 * few : few;
    if (runningAtStart <= fewest && concurrency <= fewest + 1) return true;
    // By chance alone, the number of handlers varies by about its square root.
    const deepCut = Math.min(cut.deep * peak.concurrency, peak.concurrency - 2 * Math.sqrt(peak.concurrency));
    const staysSlow = isSlow && atMs - peak.atMs > cut.slowLatencies * latencyMs;
    return concurrency < (staysSlow ? cut.whileSlow * peak.concurrency : deepCut);
  }
}
