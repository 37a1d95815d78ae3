import type { HandlerSample, RecentHandlers } from './recent-handlers.ts';

/** By how many the handlers that ended as the oldest must outnumber the others, what each other one costs, and the most that is counted. */
const orderLead = { evidence: 7, penalty: 3, most: 12 };
/** Among fewer handlers than this, the averages lag too much, so the last one counts too. */
const youngQueue = 16;
/** By what factors the concurrency and the latency must have grown together. */
const growth = { concurrency: 1.3, latency: 1.4 };
/** A slow growth is remembered for so many timeouts. It does not explain a latency that would jump by this factor: the load may have jumped. */
const slowGrowth = { timeouts: 10, jump: 1.5 };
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

const origin: Point = { concurrency: 0, latencyMs: 0, atMs: 0 };

/**
 * Tells handlers that queue for something, such as a database, from those that are merely slow. A queue lets the oldest handler end first,
 * and its latency follows the concurrency: it grows with it, and falls when a limit cuts it.
 */
export class OverloadSigns {
  readonly #recent: RecentHandlers;
  #orderLead = 0;
  /** The last handler. */
  #last = origin;
  /** The averages at the lowest concurrency, and one to two latencies ago. `#later` takes the place of `#earlier` after one latency. */
  #lowest = origin;
  #earlier = origin;
  #later = origin;
  /** The highest concurrency at the present latency. */
  #peak = origin;

  constructor(recent: RecentHandlers) {
    this.#recent = recent;
  }

  showQueue(running: number): boolean {
    const recent = this.#recent;
    if (recent.areLate) return true;
    if (this.#orderLead < orderLead.evidence) return false;
    const nextMs = running / recent.perMs;
    const isYoungAndLong = recent.count < youngQueue && nextMs > recent.allowedMs;
    const start = nextMs < slowGrowth.jump * recent.latencyMs ? this.#lowest : this.#earlier;
    return hasGrown(start, recent) || (isYoungAndLong && hasGrown(this.#earlier, this.#last));
  }

  /**
   * @param isLimiting calls have lately been rejected
   * @returns true if that has lowered the concurrency, but not the latency
   */
  observe(sample: HandlerSample, isLimiting: boolean, nowMs: number): boolean {
    const { concurrency, latencyMs } = this.#recent;
    const point = { concurrency, latencyMs, atMs: nowMs };
    this.#remember(point, sample);
    const change = latencyMs / this.#peak.latencyMs;
    const isSameLatency = change >= sameLatency.from && change <= sameLatency.to;
    if (!isLimiting || !isSameLatency || concurrency > this.#peak.concurrency) this.#peak = point;
    if (!isLimiting || !this.#isCutInVain(point, sample)) return false;
    this.#peak = point;
    return true;
  }

  #remember(point: Point, { runningAtStart, tookMs, allowedMs, wasOldest }: HandlerSample): void {
    const { count } = this.#recent;
    const lead = (count === 0 ? 0 : this.#orderLead) + (wasOldest ? 1 : -orderLead.penalty);
    this.#orderLead = Math.max(0, Math.min(orderLead.most, lead));
    this.#last = { concurrency: runningAtStart, latencyMs: tookMs, atMs: point.atMs };
    if (count <= 1) this.#lowest = this.#earlier = this.#later = point;
    const isOutdated = point.atMs - this.#lowest.atMs > slowGrowth.timeouts * allowedMs;
    if (isOutdated || point.concurrency < this.#lowest.concurrency) this.#lowest = point;
    if (point.atMs - this.#later.atMs < point.latencyMs) return;
    this.#earlier = this.#later;
    this.#later = point;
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

function hasGrown(from: Point, to: Omit<Point, 'atMs'>): boolean {
  const hasMoreHandlers = to.concurrency > growth.concurrency * from.concurrency + few;
  return hasMoreHandlers && to.latencyMs > growth.latency * from.latencyMs;
}
