import type { EndpointLimits } from '../port/endpoint-limits.ts';
import { Fifo } from './fifo.ts';
import type { OutgoingMessage } from './message.ts';
import { OutboundChunk } from './outbound-chunk.ts';
import { OutboundMessage } from './outbound-message.ts';
import type { Path } from './path.ts';
import { nextStreamSequence } from './serial-number.ts';

/**
 * User messages from `send` until they are acknowledged, in the order of sending. The next DATA chunk is cut from here (section 6.9).
 * Fragments of one message have consecutive TSNs, so one message is finished before the next one is started.
 */
export class SendQueue {
  readonly #messages = new Fifo<OutboundMessage>();
  /** Index of the next message to cut chunks from. */
  #next = 0;
  /** Indices of messages that wait for another call of `release`. */
  #holds: number[] = [];
  #fencesNextMessage = false;
  #unsentBytes = 0;
  #bufferedBytes = 0;
  #highestStreamId = 0;
  readonly #streamSequences = new Map<number, number>();
  firstStreamSequence = 0;
  /** The application was asked to wait, so it has more to send than is here. */
  isBacklogged = false;
  /** Counts acknowledgements of chunks: cumulative ones, and those in gap blocks, which are the only progress while a loss is repaired. */
  acknowledgedChunks = 0;

  /** User bytes not yet in a chunk. */
  get unsentBytes(): number {
    return this.#unsentBytes;
  }

  /** User bytes not acknowledged, sent or not. */
  get bufferedBytes(): number {
    return this.#bufferedBytes;
  }

  /** What counts for the water marks. If data in flight did, the queue would run dry on a long, fast path before the application may refill it. */
  levelBytes(limits: EndpointLimits): number {
    const { maxWindowBytes = 0, maxSendBufferBytes, highWaterBytes, maxSentMessageBytes } = limits;
    // An application that waits when it is asked to must stay well below the limit that aborts.
    const spareBytes = Math.max(0, maxSendBufferBytes - highWaterBytes - maxSentMessageBytes) / 2;
    return Math.max(this.#unsentBytes, this.#bufferedBytes - Math.min(maxWindowBytes, spareBytes));
  }

  /** Messages that are not fully acknowledged. */
  get messageCount(): number {
    return this.#messages.size;
  }

  /** Number of all messages that were ever added. */
  get highestStreamId(): number {
    return this.#highestStreamId;
  }

  add(message: OutgoingMessage): void {
    this.#highestStreamId = Math.max(this.#highestStreamId, message.streamId ?? 0);
    const outbound = new OutboundMessage(message);
    outbound.isFenced = this.#fencesNextMessage;
    this.#fencesNextMessage = false;
    this.#messages.push(outbound);
    this.#unsentBytes += message.data.length;
    this.#bufferedBytes += message.data.length;
  }

  /** The message that the next chunk is of. */
  get next(): OutboundMessage | undefined {
    return this.#messages.at(this.#next);
  }

  /** Messages that are added from now on wait until all earlier ones are acknowledged. */
  fence(): void {
    this.#fencesNextMessage = true;
  }

  /** Everything before a fence is in chunks, but not yet acknowledged. */
  get isAtFence(): boolean {
    return this.#next > 0 && this.next?.isFenced === true;
  }

  /** Messages that are added from now on wait for `release`. */
  hold(): void {
    this.#holds.push(this.#messages.size);
  }

  /** Takes the first `hold` back. */
  release(): void {
    this.#holds.shift();
  }

  /** Everything before the first `hold` is in chunks. */
  get isHeld(): boolean {
    return this.#next >= (this.#holds[0] ?? Infinity);
  }

  /** Stream sequence numbers begin anew; in all streams without a list (RFC 6525). */
  resetStreams(streamIds: readonly number[]): void {
    for (const streamId of streamIds.length > 0 ? streamIds : this.#streamSequences.keys())
      this.#streamSequences.delete(streamId);
  }

  /** User bytes of the next chunk; 0 when there is nothing to send. */
  nextChunkBytes(maxBytes: number): number {
    const message = this.next;
    return message === undefined ? 0 : Math.min(message.data.length - message.cutBytes, maxBytes);
  }

  /** Cuts the next chunk. */
  cut(tsn: number, maxBytes: number, path: Path): OutboundChunk | undefined {
    const message = this.next;
    if (message === undefined) return undefined;
    const { data, cutBytes } = message;
    const isFirst = cutBytes === 0;
    if (isFirst && !message.unordered) message.streamSequence = this.#nextStreamSequence(message.streamId);
    const end = Math.min(data.length, cutBytes + maxBytes);
    const isLast = end === data.length;
    const userData = isFirst && isLast ? data : data.subarray(cutBytes, end);
    message.cutBytes = end;
    this.#unsentBytes -= userData.length;
    if (isLast) this.#next += 1;
    return new OutboundChunk(tsn, message, userData, path, isFirst, isLast);
  }

  /** A chunk was cumulatively acknowledged. */
  acknowledged({ message, userData }: OutboundChunk): void {
    if (message.isAbandoned) return;
    this.acknowledgedChunks += 1;
    message.unacknowledgedBytes -= userData.length;
    this.#bufferedBytes -= userData.length;
    this.#letGo();
  }

  /** A message is given up; its chunks that have a TSN are the caller's concern. */
  abandon(message: OutboundMessage): void {
    if (message === this.next) {
      this.#unsentBytes -= message.data.length - message.cutBytes;
      this.#next += 1;
    }
    message.isAbandoned = true;
    this.#bufferedBytes -= message.unacknowledgedBytes;
    message.unacknowledgedBytes = 0;
    this.#letGo();
  }

  /** Messages that are not fully acknowledged, oldest first. */
  undelivered(): OutgoingMessage[] {
    return [...this.#messages]
      .filter(({ unacknowledgedBytes }) => unacknowledgedBytes > 0)
      .map(({ message }) => message);
  }

  #letGo(): void {
    while (this.#messages.first?.unacknowledgedBytes === 0) {
      this.#messages.shift();
      this.#next -= 1;
      if (this.#holds.length > 0) this.#holds = this.#holds.map((index) => index - 1);
    }
  }

  #nextStreamSequence(streamId: number): number {
    const streamSequence = this.#streamSequences.get(streamId) ?? this.firstStreamSequence;
    this.#streamSequences.set(streamId, nextStreamSequence(streamSequence));
    return streamSequence;
  }
}
