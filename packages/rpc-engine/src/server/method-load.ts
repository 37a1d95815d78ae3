import { ConcurrencyLimit, movingAverage } from '@rserpool/pool-engine/internal';
import type { HandlerSample } from '@rserpool/pool-engine/internal';

/** How many handlers of one method run, and how long they take. */
export class MethodLoad {
  /** Includes handlers whose call is over. */
  running = 0;
  /** Moving averages: the duration of handlers, and how many ran at their start. */
  usualMs: number | undefined;
  #usualRunning = 0;
  readonly #limit: ConcurrencyLimit | undefined;

  constructor(hasLimit: boolean) {
    this.#limit = hasLimit ? new ConcurrencyLimit() : undefined;
  }

  /** The most that a handler usually blocks the event loop: those that run side by side share their time. */
  get blockingMs(): number | undefined {
    return this.usualMs && this.usualMs / Math.max(1, this.#usualRunning);
  }

  /** @param allowedMs how long the caller waits */
  admits(allowedMs: number, nowMs: number): boolean {
    return this.#limit?.admits(this.running, allowedMs, nowMs) ?? true;
  }

  onHandlerEnd(sample: HandlerSample, nowMs: number): void {
    this.usualMs = movingAverage(this.usualMs ?? sample.tookMs, sample.tookMs);
    this.#usualRunning = movingAverage(this.#usualRunning, sample.runningAtStart);
    this.#limit?.onHandlerEnd(sample, this.running, nowMs);
  }
}
