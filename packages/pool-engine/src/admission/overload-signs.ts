/** So many handlers make a sign of overload. */
const evidence = 8;
/** Shares of the time that a caller allows: a shorter handler has not queued, and the margin is kept for the way back. */
const share = { quick: 1 / 20, margin: 1 / 10 };
/** How long after its deadline a handler may get its signal, and end. */
const maxSignalDelayMs = 250;
/** Throughputs within this factor count as the same. */
const throughputSpread = 1.75;

/** A handler that has ended. */
export interface HandlerSample {
  /** Handlers of the same method that ran at its start, including itself. */
  readonly runningAtStart: number;
  readonly tookMs: number;
  /** How long its caller was willing to wait. */
  readonly allowedMs: number;
  /** It has failed or was cancelled, so it may not have done all its work. */
  readonly isCutShort: boolean;
}

/**
 * Notices that the handlers of a method may be queueing for something, such as a database. There are two signs:
 *
 * - Most handlers outlive their callers.
 * - Their number and their duration have doubled at a steady throughput, and the next one would outlive its caller.
 */
export class OverloadSigns {
  /** By how many the late handlers have lately outnumbered the others, up to `evidence`. */
  #lateLead = 0;
  /** Handlers in a row that have seen about the same throughput, and the values of the first. */
  #plateau = { count: 0, perMs: 0, runningAtStart: 0, tookMs: 0, untilMs: 0 };

  /** @param running how many handlers run now @returns whether there is a sign of overload */
  observe(sample: HandlerSample, running: number, nowMs: number): boolean {
    const { runningAtStart, tookMs, allowedMs } = sample;
    this.#lateLead = isLate(sample)
      ? Math.min(evidence, this.#lateLead + 1)
      : Math.max(0, this.#lateLead - 1);
    if (tookMs <= share.quick * allowedMs) return false;
    const perMs = runningAtStart / tookMs;
    const ratio = perMs / this.#plateau.perMs;
    if (Math.max(ratio, 1 / ratio) > throughputSpread || nowMs > this.#plateau.untilMs)
      this.#plateau = { count: 0, perMs, runningAtStart, tookMs, untilMs: nowMs + 3 * allowedMs };
    const plateau = this.#plateau;
    plateau.perMs = movingAverage(plateau.perMs, perMs);
    const hasDoubled = runningAtStart >= 2 * plateau.runningAtStart && tookMs >= 2 * plateau.tookMs;
    const isQueue = ++plateau.count >= evidence && hasDoubled;
    return this.#lateLead >= evidence || (isQueue && running / perMs > (1 - share.margin) * allowedMs);
  }
}

/** A handler that ends at its signal, such as a long poll, is not late. */
export function isLate({ tookMs, allowedMs }: HandlerSample): boolean {
  return tookMs > allowedMs + Math.min(share.margin * allowedMs, maxSignalDelayMs);
}

export function movingAverage(average: number, value: number): number {
  return average + (value - average) / 4;
}
