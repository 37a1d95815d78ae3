import type { Message } from '../../port/association.ts';
import type { FailoverReason } from '../session-handler.ts';

/** Messages that an element had not acknowledged when the session left it. */
export interface Undelivered {
  /** To be sent to the next element. */
  readonly again: readonly Message[];
  /** Not sent again, because too many elements have failed with them. */
  readonly givenUp: readonly Message[];
}

/** Reasons to leave an element that its messages cannot have caused. */
const harmless: ReadonlySet<FailoverReason> = new Set(['closed', 'rejected', 'requested']);

/**
 * Counts for each message how many elements in a row have failed before they acknowledged it. A message that crashes
 * every element must not go from one to the next until none is left.
 */
export class DeliveryAttempts {
  readonly #maxAttempts: number;
  readonly #failures = new WeakMap<Message, number>();

  constructor(maxAttempts: number) {
    this.#maxAttempts = maxAttempts;
  }

  /** The session has left an element that had not acknowledged these messages. */
  sort(undelivered: readonly Message[], reason: FailoverReason): Undelivered {
    if (harmless.has(reason)) return { again: undelivered, givenUp: [] };
    const again: Message[] = [];
    const givenUp: Message[] = [];
    for (const message of undelivered) {
      const failures = (this.#failures.get(message) ?? 0) + 1;
      this.#failures.set(message, failures);
      (failures < this.#maxAttempts ? again : givenUp).push(message);
    }
    return { again, givenUp };
  }
}
