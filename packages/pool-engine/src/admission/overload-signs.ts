import { isLate } from './recent-handlers.ts';
import type { HandlerSample, RecentHandlers } from './recent-handlers.ts';

/** So many handlers make a sign of overload. */
const evidence = 6;
/** By what factors the concurrency and the latency must have grown together, within so many timeouts. */
const growth = { concurrency: 1.3, latency: 1.15, timeouts: 10 };
/** Latencies between these multiples count as the same. */
const sameLatency = { from: 0.85, to: 1.25 };
/** The share of the concurrency that proves nothing is gained. A latency above half the timeout leaves less time to find that out. */
const cut = { deep: 0.5, whileSlow: 0.9, slowLatencies: 1.25 };
/** So few handlers do not queue behind each other. */
export const minLimit = 2;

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
  #hasGrown = false;

  constructor(recent: RecentHandlers) {
    this.#recent = recent;
  }

  get showQueue(): boolean {
    return this.#recent.count >= evidence && (this.#hasGrown || this.#recent.areLate);
  }

  /**
   * @param isLimiting calls have lately been rejected
   * @returns true if that has lowered the concurrency, but not the latency
   */
  observe(sample: HandlerSample, isLimiting: boolean, nowMs: number): boolean {
    const { concurrency, latencyMs } = this.#recent;
    const point = { concurrency, latencyMs, atMs: nowMs };
    this.#noteGrowth(point, sample.allowedMs);
    const change = latencyMs / this.#peak.latencyMs;
    const isSameLatency = change >= sameLatency.from && change <= sameLatency.to;
    const mayBeSlow = isLimiting && !isLate(sample);
    if (!mayBeSlow || !isSameLatency || concurrency > this.#peak.concurrency) this.#peak = point;
    if (!mayBeSlow || !this.#isCutInVain(point, sample)) return false;
    this.#peak = point;
    return true;
  }

  #noteGrowth(point: Point, allowedMs: number): void {
    const isOutdated =
      this.#recent.count <= 1 || point.atMs - this.#lowest.atMs > growth.timeouts * allowedMs;
    if (isOutdated || point.concurrency < this.#lowest.concurrency) this.#lowest = point;
    this.#hasGrown =
      point.concurrency > growth.concurrency * this.#lowest.concurrency + minLimit &&
      point.latencyMs > growth.latency * this.#lowest.latencyMs;
  }

  #isCutInVain(
    { concurrency, latencyMs, atMs }: Point,
    { runningAtStart, allowedMs }: HandlerSample,
  ): boolean {
    const peak = this.#peak;
    const isSlow = latencyMs > allowedMs / 2;
    const fewest = isSlow ? 2 * minLimit : minLimit;
    if (runningAtStart <= fewest && concurrency <= fewest + 1) return true;
    // By chance alone, the number of handlers varies by about its square root.
    const deepCut = Math.min(cut.deep * peak.concurrency, peak.concurrency - 2 * Math.sqrt(peak.concurrency));
    const staysSlow = isSlow && atMs - peak.atMs > cut.slowLatencies * latencyMs;
    return concurrency < (staysSlow ? cut.whileSlow * peak.concurrency : deepCut);
  }
}
