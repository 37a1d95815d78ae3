/** The pace of a queue is measured over at least so many calls, and so long. */
const window = { calls: 4, ms: 250 };
/** The longest wait, as a share of a call's spare time: at first, and when calls have been rejected for a while. */
const waitShare = { first: 0.85, last: 1 / 4 };
/** By how many calls a rejection shortens the allowed queue, and an admission lengthens it. */
const step = { rejection: 1 / 2, admission: 1 / 4 };

/** Predicts how long a new call would wait in the server's queue, from the pace at which calls have left it. */
export class QueueForecast {
  #windowStartMs: number;
  #windowCalls = 0;
  /** Milliseconds for each call in the last window, and the lower value of the last two, so that a single pause does not count. */
  #lastIntervalMs = 0;
  #intervalMs = 0;
  #shortenedByMs = 0;

  /** @param nowMs when the queue has begun */
  constructor(nowMs: number) {
    this.#windowStartMs = nowMs;
  }

  /** A call has left the queue to run. */
  onStart(nowMs: number): void {
    const elapsedMs = nowMs - this.#windowStartMs;
    if (++this.#windowCalls < window.calls || elapsedMs < window.ms) return;
    const intervalMs = elapsedMs / this.#windowCalls;
    this.#intervalMs = Math.min(this.#lastIntervalMs, intervalMs);
    this.#lastIntervalMs = intervalMs;
    this.#windowStartMs = nowMs;
    this.#windowCalls = 0;
  }

  /**
   * At first only calls that would be late are rejected. While that goes on, the queue is shortened, since a long one serves no more calls.
   * @param spareMs the time that the call has beyond what its handler needs
   */
  admits(callsAhead: number, spareMs: number): boolean {
    const waitMs = callsAhead * this.#intervalMs;
    const shortestMs = waitShare.last * spareMs;
    const allowedMs = Math.max(shortestMs, waitShare.first * spareMs - this.#shortenedByMs);
    if (waitMs <= allowedMs) {
      this.#shortenedByMs = Math.max(0, this.#shortenedByMs - step.admission * this.#intervalMs);
      return true;
    }
    // The allowed queue stays near the real one, so that rejections end with the overload.
    if (allowedMs > shortestMs && waitMs - allowedMs < spareMs / 10)
      this.#shortenedByMs += step.rejection * this.#intervalMs;
    return false;
  }
}
