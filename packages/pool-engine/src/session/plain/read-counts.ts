import { messageOverheadBytes } from '../../port/association.ts';
import type { Message } from '../../port/association.ts';
import { Outbox } from '../outbox.ts';

/** A receipt is due when the user keeps this much memory for messages that were read. */
const receiptIntervalBytes = 32 * 1024;

/** Counts by stream how many messages of a user the element's application has read. It reads them in the order of their arrival. */
export class ReadCounts {
  readonly #streamOf: (message: Message) => number;
  readonly #unread = new Outbox(Infinity, Infinity);
  readonly #counts = new Map<number, number>();
  #bytesSinceReceipt = 0;

  constructor(streamOf: (message: Message) => number) {
    this.#streamOf = streamOf;
  }

  get isReceiptDue(): boolean {
    return this.#bytesSinceReceipt >= receiptIntervalBytes;
  }

  get unfinishedCount(): number {
    return this.#unread.length;
  }

  onReceived(message: Message): void {
    this.#unread.append(message);
  }

  /** The application has finished all messages but the last `unreadCount`. */
  update(unreadCount: number): void {
    for (let message; this.#unread.length > unreadCount && (message = this.#unread.shift()) !== undefined;) {
      this.#count(message, this.#counts);
      this.#bytesSinceReceipt += message.data.length + messageOverheadBytes;
    }
  }

  /** The counts for a receipt. @param unreadCount also counts the unfinished messages before these last ones */
  report(unreadCount = this.#unread.length): ReadonlyMap<number, number> {
    this.#bytesSinceReceipt = 0;
    const counts = new Map(this.#counts);
    const unfinished = this.#unread.toArray().slice(0, this.#unread.length - unreadCount);
    for (const message of unfinished) this.#count(message, counts);
    return counts;
  }

  #count(message: Message, counts: Map<number, number>): void {
    const streamId = this.#streamOf(message);
    counts.set(streamId, (counts.get(streamId) ?? 0) + 1);
  }
}
