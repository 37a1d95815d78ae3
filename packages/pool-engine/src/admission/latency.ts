/** In timeouts: how long the recent latency remembers, how long the usual one does, and how much its first value weighs. */
const memory = { recent: 1 / 8, usual: 10, first: 1 / 10 };
/** A delay begins above the usual latency by a share of it, a share of the timeout, and a multiple of its usual variation. */
const margin = { latencyShare: 0.2, timeoutShare: 1 / 30, variations: 3 };
/** In an overload, an operation with less than this share of the limited ones' latency waits for something else. */
const togetherShare = 1 / 2;
/** By how many the late waits must outnumber the others to count as a delay whatever is usual, and the most that is counted. */
const lateLead = { evidence: 10, most: 12 };
/** Durations below this share of the timeout all count as quick. */
export const quickShare = 1 / 100;

/** What an operation's latency is judged by. */
export interface Circumstances {
  readonly timeoutMs: number;
  /** Whether its waits have lately ended in the order of their starts, as those in a queue do. */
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
  #lateLead = 0;
  #lastAtMs = 0;

  add(tookMs: number, circumstances: Circumstances, nowMs: number): void {
    const { timeoutMs, overloadMs } = circumstances;
    const isLate = tookMs > timeoutMs;
    const elapsedTimeouts = this.#samples === 0 ? 0 : Math.min(1, (nowMs - this.#lastAtMs) / timeoutMs);
    const weight = Math.max(1 / ++this.#samples, Math.min(1 / 2, elapsedTimeouts / memory.recent));
    this.#lastAtMs = nowMs;
    this.#meanMs += weight * (tookMs - this.#meanMs);
    this.#meanSquare += weight * (tookMs * tookMs - this.#meanSquare);
    this.#lateLead = Math.max(0, Math.min(lateLead.most, this.#lateLead + (isLate ? 1 : -1)));
    // Long waits weigh more, so that cache hits do not hide a queue behind the misses.
    const recentMs = this.#meanSquare / Math.max(this.#meanMs, 2 * quickShare * timeoutMs);
    if (this.#samples === 1) this.usualMs = Math.max(0, recentMs - (overloadMs ?? 0));
    this.isDelayed = this.#lateLead >= lateLead.evidence || this.#looksQueued(recentMs, circumstances);
    if (this.isDelayed && (overloadMs !== undefined || isLate)) return;
    this.#ageTimeouts = Math.min(memory.usual, this.#ageTimeouts + elapsedTimeouts);
    const usualWeight = elapsedTimeouts / (this.#ageTimeouts + memory.first);
    this.#variationMs += usualWeight * (Math.max(0, this.usualMs - recentMs) - this.#variationMs);
    this.usualMs += usualWeight * (recentMs - this.usualMs);
  }

  /** A wait has not ended after this time. A method that is seldom called would otherwise be limited only a whole delay later. */
  onStillWaiting(ageMs: number, circumstances: Circumstances): void {
    if (this.#samples > 0) this.isDelayed ||= this.#looksQueued(ageMs, circumstances);
  }

  #looksQueued(latencyMs: number, { timeoutMs, isInOrder, overloadMs }: Circumstances): boolean {
    const { usualMs, isDelayed } = this;
    if (!isInOrder && !(isDelayed && overloadMs !== undefined)) return false;
    if (overloadMs !== undefined && latencyMs < togetherShare * overloadMs) return false;
    // A limit that works keeps the queue short. If that set the operation free, the queue would be back at once.
    if (overloadMs !== undefined && isDelayed && isInOrder) return true;
    const leastMs = margin.timeoutShare * timeoutMs;
    const mostMs = Math.max(leastMs, (timeoutMs - usualMs) / 2);
    const marginMs =
      Math.min(leastMs + margin.latencyShare * usualMs, mostMs) + margin.variations * this.#variationMs;
    return latencyMs > usualMs + (isDelayed && isInOrder ? marginMs / 2 : marginMs);
  }
}
