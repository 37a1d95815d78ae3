import type { Message } from '../../port/association.ts';
import type { Host } from '../../port/host.ts';
import { Outbox } from '../outbox.ts';
import type { FailoverReason } from '../session-handler.ts';
import type { QueueLimits, Unprocessed } from './sent-messages.ts';

/** Why a session without commits has not delivered some of its messages. */
export type LossCause =
  /** Too many elements in a row have failed with them, or only the spared one was left. */
  | 'attempts'
  /** An element has left more messages unread than the session had kept. */
  | 'not-kept'
  /** The association could not carry them. */
  | 'unsendable'
  /** The session has ended while it had no element. */
  | 'no-element'
  /** The session has ended together with its connection, for this reason. */
  | FailoverReason;

/** The messages that a session has given up, for the report at its end. Those beyond the limits of its queue are only counted. */
export class LostMessages {
  readonly #host: Host;
  readonly #kept: Outbox;
  readonly #causes = new Set<LossCause>();
  #notKeptCount = 0;

  constructor(options: QueueLimits & { readonly host: Host }) {
    this.#host = options.host;
    this.#kept = new Outbox(options.maxQueuedMessages, options.maxQueuedBytes);
  }

  /** In the order in which they first occurred. */
  get causes(): readonly LossCause[] {
    return [...this.#causes];
  }

  add(messages: readonly Message[], cause: LossCause): void {
    for (const message of messages) {
      this.#causes.add(cause);
      if (!this.#kept.push(message)) this.#notKeptCount++;
    }
  }

  /** Counts messages that an element has not processed, and that the session no longer has. */
  addCount(count: number): void {
    if (count > 0) this.#causes.add('not-kept');
    this.#notKeptCount += count;
  }

  /** Logs such messages. */
  warnOfCount(lostCount: number): void {
    const text = `a server has not processed ${lostCount} messages that the session no longer has; to keep more, raise 'maxQueuedMessages' and 'maxQueuedBytes'`;
    if (lostCount > 0) this.#host.log('warn', 'messages lost', { text, lostCount });
  }

  /** @param rest what the session still had when it ended, for `cause` */
  takeAll(rest: readonly Message[], cause: LossCause): Unprocessed {
    if (rest.length > 0) this.#causes.add(cause);
    return { messages: [...this.#kept.takeAll(), ...rest], lostCount: this.#notKeptCount };
  }
}
