import { sealMethod, signOfLifeId } from '../call-messages.ts';
import type { CallHead } from '../call-messages.ts';

/** A save outside of any session. Every server declines it at once, without a handler, a queue or a metric. */
export const signOfLifeRequest: CallHead = {
  type: 'call',
  id: signOfLifeId,
  method: sealMethod,
  attempt: 1,
  received: 0,
  taken: 0,
};

interface Waiter {
  pump(): void;
}

/**
 * Finds out whether a server has outlived the loss of another one, so that servers which die together are one loss. Only the answer to a
 * later request shows that: any other message may have been on its way when its server died.
 */
export class SignOfLife {
  /** When the last request was sent that the server has answered. */
  #aliveAtMs = -Infinity;
  /** When the request was sent that it has not answered yet. */
  #askedAtMs: number | undefined;
  readonly #waiters = new Set<Waiter>();

  get isAwaited(): boolean {
    return this.#askedAtMs !== undefined;
  }

  isSince(timeMs: number): boolean {
    return this.#aliveAtMs >= timeMs;
  }

  /** The waiter is told of the next answer. */
  addWaiter(waiter: Waiter): void {
    this.#waiters.add(waiter);
  }

  onAsked(nowMs: number): void {
    this.#askedAtMs = nowMs;
  }

  onAnswer(): void {
    const waiters = [...this.#waiters];
    this.#aliveAtMs = this.#askedAtMs ?? this.#aliveAtMs;
    this.#askedAtMs = undefined;
    this.#waiters.clear();
    for (const waiter of waiters) waiter.pump();
  }
}
