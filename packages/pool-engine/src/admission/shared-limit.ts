import { ConcurrencyLimit } from './concurrency-limit.ts';
import type { Operation } from './operation.ts';

/**
 * Work with very different timeouts is limited apart, so that impatient callers do not limit patient ones. Each range of timeouts is eight
 * times as long as the one before, and they begin at 250 ms, 2 s, 16 s, and so on.
 */
export function rangeOf(timeoutMs: number): number {
  if (timeoutMs === Infinity) return Infinity;
  let range = 0;
  for (let endMs = 250; timeoutMs >= endMs; endMs *= 8) range++;
  return range;
}

/**
 * The concurrency limit that the delayed operations of a server share. They probably wait for the same resource, such as a database, and
 * none of them could shorten its queue alone. Operations that take their usual time are neither counted nor limited.
 */
export class SharedLimit {
  /** Counts the delayed waits that have ended. */
  ends = 0;
  readonly limit = new ConcurrencyLimit();
  readonly #delayed = new Set<Operation>();

  /** The open waits of all delayed operations. */
  get running(): number {
    let running = 0;
    for (const operation of this.#delayed) running += operation.running;
    return running;
  }

  get isEmpty(): boolean {
    return this.#delayed.size === 0;
  }

  /** @returns the latency of the delayed operations, or undefined unless calls have lately been rejected */
  overloadMs(nowMs: number): number | undefined {
    return this.limit.isRejecting(nowMs) ? this.limit.latencyMs(this.running) : undefined;
  }

  has(operation: Operation): boolean {
    return this.#delayed.size > 0 && this.#delayed.has(operation);
  }

  set(operation: Operation, isDelayed: boolean, nowMs: number): void {
    if (isDelayed) this.#delayed.add(operation);
    else if (!this.isEmpty && this.#delayed.delete(operation) && this.#delayed.size === 0)
      this.limit.onNoDelay(nowMs);
  }

  admits(timeoutMs: number, nowMs: number): boolean {
    for (const operation of this.#delayed) operation.waits.dropOverdue(nowMs);
    const { running } = this;
    if (running === 0) this.limit.onEmpty(nowMs);
    return this.limit.admits(running, timeoutMs, nowMs);
  }
}
