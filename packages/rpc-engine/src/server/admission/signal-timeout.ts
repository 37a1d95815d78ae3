/** A call that is waited for this much longer shows that not all callers are so impatient. */
const refutingFactor = 1.25;

/**
 * The timeout that a method's callers set with `AbortSignal.timeout`. A server learns it only when such a call has timed out. It then
 * assumes it for the calls without a `timeoutMs` of their own, until one of them is waited for longer.
 */
export class SignalTimeout {
  timeoutMs = Infinity;
  /** Of the last call that was answered. */
  #steps = 1;

  /** Each step gets an equal part. */
  get stepTimeoutMs(): number {
    return this.timeoutMs / this.#steps;
  }

  onTimeout(afterMs: number): void {
    this.timeoutMs = afterMs;
  }

  onAnswer(afterMs: number, steps: number): void {
    this.#steps = Math.max(1, steps);
    if (afterMs > refutingFactor * this.timeoutMs) this.timeoutMs = Infinity;
  }
}
