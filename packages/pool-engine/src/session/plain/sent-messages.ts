import { messageOverheadBytes } from '../../port/association.ts';
import type { Association, Message } from '../../port/association.ts';
import { orderedStreamOf } from './ordered-sender.ts';
import { Outbox } from '../outbox.ts';

/** The memory for acknowledged messages that an element has not read. This exceeds the buffers of an element with the default limits. */
const maxUnreadBytes = 16 * 1024 * 1024;
/** The memory for acknowledged messages that are kept only in case the element rejects the session. */
const maxUnansweredBytes = 1024 * 1024;

/** Messages that an element has not processed. */
export interface Unprocessed {
  /** Oldest first. */
  readonly messages: readonly Message[];
  /** The number of further such messages, which were no longer kept. */
  readonly lostCount: number;
}

/** The session keeps at least as much as its queue can hold. */
export interface QueueLimits {
  readonly maxQueuedMessages: number;
  readonly maxQueuedBytes: number;
}

/**
 * The messages that a session has sent to its current element, and may have to send to the next one. An acknowledgement of the transport
 * does not release a message, because the element can still close or reject the session without reading it.
 *
 * A message is released when a receipt says that it was read, and the element has answered, so that a rejection no longer returns all
 * messages. An element that answers without a welcome sends no receipts, so nothing is kept for it. Beyond the limits, the oldest messages
 * are only counted.
 */
export class SentMessages {
  readonly #association: Association;
  readonly #limits: QueueLimits;
  readonly #streamOf: (message: Message) => number;
  readonly #kept = new Outbox(Infinity, Infinity);
  /** By stream, the number of messages before the first kept one. */
  readonly #releasedCounts = new Map<number, number>();
  #readCounts: ReadonlyMap<number, number> = new Map();
  /** 'requested' until the element's welcome, which may be lost and retransmitted. RSPLIB's elements never send one. */
  #receipts: 'none' | 'requested' | 'promised' = 'none';
  #isAnswered = false;

  constructor(association: Association, limits: QueueLimits) {
    this.#association = association;
    this.#limits = limits;
    this.#streamOf = orderedStreamOf(association);
  }

  /** Whether the element has sent a message or a cookie, and so has started to work. */
  get isAnswered(): boolean {
    return this.#isAnswered;
  }

  /** The number of messages that the last receipt covers. */
  get readCount(): number {
    return [...this.#readCounts.values()].reduce((sum, count) => sum + count, 0);
  }

  add(message: Message): void {
    this.#kept.append(message);
    this.#release();
  }

  onHello(): void {
    this.#receipts = 'requested';
  }

  onWelcome(): void {
    this.#receipts = 'promised';
  }

  onAnswer(): void {
    if (this.#isAnswered) return;
    this.#isAnswered = true;
    this.#release();
  }

  onReceipt(readCounts: ReadonlyMap<number, number>): void {
    this.#readCounts = readCounts;
    this.#release();
  }

  /** Removes all messages, and returns those that the counts do not cover. */
  takeUnread(readCounts: ReadonlyMap<number, number>): Unprocessed {
    let lostCount = 0;
    for (const [streamId, releasedCount] of this.#releasedCounts)
      lostCount += Math.max(0, releasedCount - (readCounts.get(streamId) ?? 0));
    const messages = [];
    for (const message of this.#kept.toArray()) {
      if (!this.#isFirstRead(message, readCounts)) messages.push(message);
      this.#releaseFirst(message);
    }
    return { messages, lostCount };
  }

  #release(): void {
    for (let first; (first = this.#kept.first) !== undefined && this.#mayRelease(first);)
      this.#releaseFirst(first);
  }

  #mayRelease(first: Message): boolean {
    const isIncomplete = this.#releasedCounts.size > 0;
    if (this.#receipts !== 'promised') {
      const awaitsWelcome = this.#receipts === 'requested' && !isIncomplete;
      return this.#isAnswered || this.#exceeds(awaitsWelcome ? maxUnreadBytes : maxUnansweredBytes);
    }
    if (!this.#isFirstRead(first, this.#readCounts)) return this.#exceeds(maxUnreadBytes);
    return this.#isAnswered || isIncomplete || this.#exceeds(maxUnansweredBytes);
  }

  /** Unacknowledged messages do not count, since the transport holds them anyway. */
  #exceeds(maxBytes: number): boolean {
    const { length, sizeBytes } = this.#kept;
    if (length <= this.#limits.maxQueuedMessages && sizeBytes <= this.#limits.maxQueuedBytes) return false;
    const excessBytes = sizeBytes + length * messageOverheadBytes - maxBytes;
    return length > 1 && excessBytes > 0 && excessBytes > this.#association.unreadBytes;
  }

  #isFirstRead(first: Message, readCounts: ReadonlyMap<number, number>): boolean {
    const streamId = this.#streamOf(first);
    return (this.#releasedCounts.get(streamId) ?? 0) < (readCounts.get(streamId) ?? 0);
  }

  #releaseFirst(first: Message): void {
    const streamId = this.#streamOf(first);
    this.#releasedCounts.set(streamId, (this.#releasedCounts.get(streamId) ?? 0) + 1);
    this.#kept.shift();
  }
}
