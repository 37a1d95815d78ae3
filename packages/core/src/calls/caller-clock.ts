/** Samples count for one to two such periods, since clocks drift, and stand still while a machine sleeps. */
const periodMs = 30_000;

/**
 * Converts a caller's clock into the server's. A busy server reads a call long after it was sent, and must not count its time from then.
 * The quickest recent message gives the offset, so the clocks need not agree, and an error only makes a deadline later.
 */
export class CallerClock {
  #offsetMs = Infinity;
  #earlierOffsetMs = Infinity;
  #periodEndMs = -Infinity;

  /** @returns when a message was sent that has been read now */
  sentAtMs(callerMs: number, nowMs: number): number {
    if (nowMs >= this.#periodEndMs) {
      this.#earlierOffsetMs = nowMs < this.#periodEndMs + periodMs ? this.#offsetMs : Infinity;
      this.#offsetMs = Infinity;
      this.#periodEndMs = nowMs + periodMs;
    }
    this.#offsetMs = Math.min(this.#offsetMs, nowMs - callerMs);
    return callerMs + Math.min(this.#offsetMs, this.#earlierOffsetMs);
  }
}
