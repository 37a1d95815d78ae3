import { messageOverheadBytes } from './inbox.ts';
import type { Inbox } from './inbox.ts';

/** An application that sends more without reading is streaming, not replying, and has to learn that its peer is gone. */
const maxRepliesPerMessage = 64;
const maxTotalBytes = 64 * 1024 * 1024;

interface Sized {
  readonly data: Uint8Array;
}

/**
 * Handles what the application sends when the connection has ended, but the event for that still waits behind unread messages. Rejecting
 * such a send would stop a loop that replies to each message, or crash a timer that only the event would have stopped. So the message is
 * accepted, and the event lists it as undelivered.
 * @internal
 */
export class LateSends<Message extends Sized> {
  readonly #inbox: Pick<Inbox<Sized>, 'readCount' | 'flushEvents'>;
  readonly #undelivered: Message[];
  readonly #maxReplies: number;
  /** The sends since the inbox's `readCount` last changed. */
  #replies = { readCount: 0, count: 0 };
  #totalBytes = 0;

  /**
   * @param undelivered the event's list, to which messages are added
   * @param end after a 'failed' connection, the first send already makes the inbox emit the event
   */
  constructor(
    inbox: Pick<Inbox<Sized>, 'readCount' | 'flushEvents'>,
    undelivered: Message[],
    end: 'graceful' | 'failed',
  ) {
    this.#inbox = inbox;
    this.#undelivered = undelivered;
    this.#maxReplies = end === 'graceful' ? maxRepliesPerMessage : 0;
  }

  add(message: Message): void {
    const { readCount } = this.#inbox;
    if (this.#replies.readCount !== readCount) this.#replies = { readCount, count: 0 };
    this.#replies.count++;
    this.#totalBytes += message.data.length + messageOverheadBytes;
    this.#undelivered.push(message);
    if (this.#replies.count > this.#maxReplies || this.#totalBytes > maxTotalBytes) this.#inbox.flushEvents();
  }
}
