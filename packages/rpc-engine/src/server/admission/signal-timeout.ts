/** A call that is waited for this much longer shows that not all callers are so impatient. */
const refutingFactor = 1.25;

/**
 * The timeout that a method's callers set with `AbortSignal.timeout`. A server learns it only when such a call has timed out. It then
 * assumes it for the calls without a `timeoutMs` of their own, until one of them is waited for longer.
 */
export class SignalTimeout {
  timeoutMs = Infinity;

  onTimeout(afterMs: number): void {
    this.timeoutMs = afterMs;
  }

  onAnswer(afterMs: number): void {
    if (afterMs > refutingFactor * this.timeoutMs) this.timeoutMs = Infinity;
  }
}
