/** The costs are averages of this many calls. They begin as if a few calls had been free, since the first ones also compile their code. */
const samples = { most: 64, free: 4 };
const cheapStart = { ms: 0.05, timedEvery: 8 };
/** A handler has waited for something other than the event loop if that was idle for this share of its time. */
const idleShare = 1 / 10;
/** By how much the usual duration can rise in a millisecond. A dependency that stalls once must not change it much. */
const maxRisePerMs = 1 / 10;

/** How much of the event loop's time the handlers of one method take. */
export class LoopCost {
  /** For one handler: up to its first wait, and after that. */
  startMs = 0;
  laterMs = 0;
  #starts = samples.free;
  #cheapStarts = 0;
  #ends = samples.free;
  /** How long a handler takes while the event loop keeps up. */
  #usualMs: number | undefined;
  #lastEndAtMs = 0;

  /**
   * The share of the event loop's budget that a running handler takes. Handlers that always wait for seconds end one by one, as they have
   * started. So the budget is only for what piles up beyond that.
   */
  shareOf(budgetMs: number): number {
    return this.laterMs / (budgetMs + (this.#usualMs ?? 0));
  }

  /** Whether this start is worth a look at the clock. Of those that cost next to nothing, a sample will do. */
  timesStart(): boolean {
    return (
      this.#starts < samples.most ||
      this.startMs > cheapStart.ms ||
      ++this.#cheapStarts % cheapStart.timedEvery === 0
    );
  }

  onStarted(costMs: number): void {
    this.#starts = Math.min(samples.most, this.#starts + 1);
    this.startMs += (costMs - this.startMs) / this.#starts;
  }

  /** @param idleMs how long the event loop was idle while the handler ran */
  onEnd(costMs: number, tookMs: number, idleMs: number, nowMs: number): void {
    this.#ends = Math.min(samples.most, this.#ends + 1);
    this.laterMs += (costMs - this.laterMs) / this.#ends;
    const usualMs = this.#usualMs ?? idleMs;
    const stepMs = (tookMs - usualMs) / this.#ends;
    const mostMs = idleMs > idleShare * tookMs ? maxRisePerMs * (nowMs - this.#lastEndAtMs) : 0;
    this.#usualMs = usualMs + Math.min(stepMs, mostMs);
    this.#lastEndAtMs = nowMs;
  }
}
