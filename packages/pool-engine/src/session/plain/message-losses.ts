import type { Message } from '../../port/association.ts';
import type { SessionQuarantine } from '../losses/session-quarantine.ts';
import type { FailoverReason } from '../session-handler.ts';

/** Reasons to leave an element that its messages cannot have caused. */
const harmless: ReadonlySet<FailoverReason> = new Set(['closed', 'rejected', 'requested']);

/** An element that a session has left. */
interface LeftElement {
  readonly elementId: number;
  readonly reason: FailoverReason;
  /** Whether it has reported an exception of its application, and so is still running. */
  readonly hasThrown: boolean;
}

/**
 * Decides which losses count against a session without commits. Its work is what it sends again: a request, and the messages that an
 * element has not taken. Those that all elements in a row have had are the suspects, and only they are given up.
 */
export class MessageLosses {
  readonly #quarantine: SessionQuarantine;
  #suspects = new Set<Message>();

  constructor(quarantine: SessionQuarantine) {
    this.#quarantine = quarantine;
  }

  /** @param repeated what the element had, may have failed on, and the next one gets again; oldest first */
  onElementLeft({ elementId, reason, hasThrown }: LeftElement, repeated: readonly Message[]): void {
    this.#suspects = new Set(repeated.filter((message) => this.#suspects.has(message)));
    if (this.#suspects.size === 0) this.#quarantine.startAgain();
    if (harmless.has(reason)) return;
    if (this.#suspects.size === 0) this.#suspects = new Set(repeated);
    const [oldest] = this.#suspects;
    if (oldest === undefined) return;
    const message = `a message of ${oldest.data.length} bytes`;
    const { size } = this.#suspects;
    const work = size === 1 ? message : `${message} or one of the ${size - 1} after it`;
    this.#quarantine.onLoss({ elementId, kind: hasThrown ? 'exception' : 'crash', work });
  }

  /** A request is answered or cancelled. @returns whether it was the last suspect */
  onSettled(request: Message): boolean {
    return this.#suspects.size > 0 && this.#suspects.delete(request) && this.#suspects.size === 0;
  }

  /** @returns the messages that must not be sent again */
  giveUp(): ReadonlySet<Message> {
    const suspects = this.#suspects;
    this.#suspects = new Set();
    this.#quarantine.giveUp();
    return suspects;
  }
}
