/** So many handlers always run, and their duration is that of an idle server. */
const leastRunning = 2;
/** Handlers in a row that make a sign of overload. */
const evidence = 8;
/** Parts of the time that a caller allows: a shorter handler has not queued; the aim of the limit; what is kept for the way back. */
const part = { quick: 1 / 20, target: 1 / 8, margin: 1 / 10 };
/** Throughputs within this factor count as the same. */
const throughputSpread = 1.75;

/**
 * Finds out that the handlers of a method queue for something, such as a database, and then limits how many run. There are two signs:
 *
 * - Handlers outlive their callers.
 * - Their number and their duration have doubled at a steady throughput, and the next one would outlive its caller.
 *
 * The limit is the throughput times a short duration (Little's law). It ends when it has refused nothing for as long as a caller waits.
 */
export class MethodLoad {
  /** Includes handlers whose call is over. */
  running = 0;
  /** Moving averages: the duration of handlers, how many ran at their start, and the duration of those that ran nearly alone. */
  usualMs: number | undefined;
  #usualRunning = 0;
  #idleMs = 0;
  #lateInRow = 0;
  /** Handlers in a row that have seen about the same throughput, and the values of the first. */
  #plateau = { count: 0, perMs: 0, running: 0, tookMs: 0, untilMs: 0 };
  #limit: { readonly allowedMs: number; untilMs: number } | undefined;

  /** The most that a handler usually blocks the event loop: those that run side by side share their time. */
  get blockingMs(): number | undefined {
    return this.usualMs && this.usualMs / Math.max(1, this.#usualRunning);
  }

  /** @param allowedMs how long the caller waits. Impatient callers do not limit patient ones. */
  admits(allowedMs: number, nowMs: number): boolean {
    const limit = this.#limit;
    if (limit === undefined || nowMs >= limit.untilMs || allowedMs > 4 * limit.allowedMs) return true;
    const idleMs = this.#idleMs;
    const targetMs = Math.max(part.target * allowedMs, Math.min(2 * idleMs, (idleMs + allowedMs) / 2));
    if (this.running < Math.max(leastRunning, (targetMs * this.#usualRunning) / (this.usualMs ?? 0)))
      return true;
    limit.untilMs = nowMs + limit.allowedMs;
    return false;
  }

  /** A handler has ended. @param running how many ran once it had started */
  measure(running: number, tookMs: number, allowedMs: number, nowMs: number): void {
    this.usualMs = average(this.usualMs ?? tookMs, tookMs);
    this.#usualRunning = average(this.#usualRunning, running);
    if (running <= leastRunning) this.#idleMs = average(this.#idleMs, tookMs);
    // A handler that ends at its signal, such as a long poll, is not late.
    this.#lateInRow = tookMs > (1 + part.margin) * allowedMs ? this.#lateInRow + 1 : 0;
    if (tookMs <= part.quick * allowedMs) return;
    const perMs = running / tookMs;
    const ratio = perMs / this.#plateau.perMs;
    if (Math.max(ratio, 1 / ratio) > throughputSpread || nowMs > this.#plateau.untilMs)
      this.#plateau = { count: 0, perMs, running, tookMs, untilMs: nowMs + 3 * allowedMs };
    const plateau = this.#plateau;
    plateau.perMs = average(plateau.perMs, perMs);
    const isQueue =
      ++plateau.count >= evidence && running >= 2 * plateau.running && tookMs >= 2 * plateau.tookMs;
    if (this.#lateInRow >= evidence || (isQueue && this.running / perMs > (1 - part.margin) * allowedMs))
      this.#limit = { allowedMs, untilMs: nowMs + allowedMs };
  }
}

function average(usual: number, value: number): number {
  return usual + (value - usual) / 4;
}
