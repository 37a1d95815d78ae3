/** A server that looked slow gets a trial call after a multiple of its latency, so a short stall costs it little. */
const trialIntervalMs = { min: 500, max: 10_000, factor: 10 };
const averagedAnswers = 8;
const queueMarginMs = 20;

/** How long one client waits for one method at one server. */
export class MethodLatency {
  readonly #lastAnswersMs: [number, number, number] = [0, 0, 0];
  #answers = 0;
  #averageMs = 0;
  #baselineMs = 0;
  /** The average difference between one answer and the next, which a growing queue hardly changes. */
  #jitterMs = 0;
  #awaitedCalls = 0;
  #lastSentAtMs = 0;
  #lastTimeoutMs = Infinity;
  /** When the first call since the last answer was sent. Infinity if there is none, or nobody waits any more. */
  #unansweredSinceMs = Infinity;
  /** The longest time for which a cancelled call was awaited since the last answer. */
  #abandonedAfterMs = 0;

  /** The least of the last three answers, since a single slow one says little about the server. Undefined before the third. */
  get usualMs(): number | undefined {
    const lastMs = this.#lastAnswersMs;
    return this.#answers < lastMs.length ? undefined : Math.min(lastMs[0], lastMs[1], lastMs[2]);
  }

  /** The longest of the last three answers. Undefined before the third. */
  get worstMs(): number | undefined {
    return this.#answers < this.#lastAnswersMs.length ? undefined : Math.max(...this.#lastAnswersMs);
  }

  /** The lowest that the average has been: what the server takes when it is well. 0 before its first answer. */
  get baselineMs(): number {
    return this.#baselineMs;
  }

  /** Even without load, answers take most of the timeout. By the time that a queue shows, many calls are lost. */
  get isNearTimeout(): boolean {
    return this.#baselineMs > (2 / 3) * this.#lastTimeoutMs;
  }

  /** Even the quickest of the last answers took longer than the baseline and the usual jitter explain. */
  get isQueueing(): boolean {
    return (this.usualMs ?? 0) > this.#baselineMs + 2 * this.#jitterMs + queueMarginMs;
  }

  /** How long the next call would at least take. Unanswered calls count too. 0 if that is unknown, or a trial call is due. */
  expectedMs(nowMs: number): number {
    const { min, max, factor } = trialIntervalMs;
    const expectedMs = Math.max(this.usualMs ?? 0, this.#abandonedAfterMs, nowMs - this.#unansweredSinceMs);
    return nowMs - this.#lastSentAtMs > Math.min(max, min + factor * expectedMs) ? 0 : expectedMs;
  }

  onSent(deadlineMs: number, nowMs: number): void {
    this.#lastTimeoutMs = deadlineMs - nowMs;
    this.#awaitedCalls++;
    this.#lastSentAtMs = nowMs;
    this.#unansweredSinceMs = Math.min(this.#unansweredSinceMs, nowMs);
  }

  onWaitEnded(end: WaitEnd, tookMs: number): void {
    if (--this.#awaitedCalls === 0) this.#unansweredSinceMs = Infinity;
    if (end === 'cancelled') this.#abandonedAfterMs = Math.max(this.#abandonedAfterMs, tookMs);
    if (end !== 'answered') return;
    const previousMs = this.#lastAnswersMs[(this.#answers - 1) % this.#lastAnswersMs.length] ?? tookMs;
    this.#jitterMs += (Math.abs(tookMs - previousMs) - this.#jitterMs) / (2 * averagedAnswers);
    this.#lastAnswersMs[this.#answers++ % this.#lastAnswersMs.length] = tookMs;
    this.#averageMs += (tookMs - this.#averageMs) / Math.min(this.#answers, averagedAnswers);
    if (this.#answers <= averagedAnswers || this.#averageMs < this.#baselineMs)
      this.#baselineMs = this.#averageMs;
    this.#unansweredSinceMs = Infinity;
    this.#abandonedAfterMs = 0;
  }
}

/** Why a client no longer waits for a call's first answer. The time of a call that has failed or moved says nothing about speed. */
export type WaitEnd = 'answered' | 'cancelled' | 'failed' | 'moved';
