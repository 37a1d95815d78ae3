import type { MethodLatency } from './method-latency.ts';

/** How long a server is loaded with care after its calls have timed out. */
const cautionMs = 300_000;
/** Additive increase for each answer without queueing, and multiplicative decrease otherwise. */
const increaseCalls = 0.33;
const decreaseFactor = 0.7;

/**
 * Whether a server can take the calls of a bad one too, or would collapse under them.
 *
 * Usually it is assumed that it can. If its calls have lately timed out, or are close to that, it gets them gradually, as in TCP Vegas: only
 * up to a number of open calls at which it has answered without queueing.
 */
export class SpareCapacity {
  #provenCalls = 0;
  #cautiousUntilMs = 0;

  allows(openCalls: number, latency: MethodLatency | undefined, nowMs: number): boolean {
    const isCautious = nowMs < this.#cautiousUntilMs || latency?.isNearTimeout === true;
    return !isCautious || openCalls <= this.#provenCalls;
  }

  /** @param openCalls how many were open once the answered call had been sent */
  onAnswer(openCalls: number, latency: MethodLatency): void {
    if (latency.isQueueing) this.#provenCalls *= decreaseFactor;
    else if (openCalls > this.#provenCalls) this.#provenCalls += increaseCalls;
  }

  onRepeatedTimeout(nowMs: number): void {
    this.#cautiousUntilMs = nowMs + cautionMs;
    this.#provenCalls *= decreaseFactor;
  }
}
