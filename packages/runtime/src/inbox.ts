import { IncomingQueue } from './incoming-queue.ts';
import type { Flow, GateVerdict, QueueReader } from './incoming-queue.ts';
import { setReaderTimeout } from './reader-timeout.ts';

/** How long an event waits for a loop to start, or to finish the message that it already had. */
const defaultIdleTimeoutMs = 1_000;
/** How long an event waits for a loop to take its next message. */
const defaultReadTimeoutMs = 5_000;
/** With more waiting events, all are emitted, so that a peer cannot fill the memory with them. */
const maxPendingEvents = 4_096;
/** What a full inbox still accepts while its connection ends. That exceeds the buffers of a peer with the default limits. */
const maxExcessBytes = 64 * 1024 * 1024;
/** The memory that a queued message needs beside its data. */
export const messageOverheadBytes = 320;

/** An event that is ordered with the messages of an {@link Inbox}. @internal */
export interface OrderedEvent {
  emit(): void;
  /** Earlier messages that the source has not passed to the inbox yet. Default: 0. */
  readonly heldMessages?: number;
  /** Whether the event waits for the loop's current message even if no other is unread. Default: false. */
  readonly awaitsCurrentMessage?: boolean;
  /** While this returns false, the event keeps its position after a timeout, for a listener that is attached later. */
  hasListener?(): boolean;
}

interface InboxOptions<Message> {
  /** `source` is paused while the costs of the unread messages reach `highWater`. */
  readonly costOf: (message: Message) => number;
  readonly highWater: number;
  readonly source: Flow;
  /** Replaces both default timeouts. */
  readonly processingTimeoutMs: number | undefined;
  /** Is asked before a loop takes a message. A skipped message counts as read. */
  readonly gate?: ((message: Message) => GateVerdict) | undefined;
}

type ReaderState =
  /** No loop runs, but one may start soon. */
  | 'idle'
  /** A loop has asked for a message, and has not been left. */
  | 'reading'
  /** Events do not wait, until the application reads again. */
  | 'absent';

/**
 * The received messages of a session or association, and the events between them. An event is emitted when the loop asks for the message
 * after it, so the loop's body has finished with all earlier ones.
 *
 * An application may never read, or wait for the event inside its loop. Neither can be told from slow reading, so an event waits only for as
 * long as the application keeps taking messages.
 * @internal
 */
export class Inbox<Message extends { readonly data: Uint8Array }> {
  readonly #queue: IncomingQueue<Message>;
  readonly #source: Flow;
  readonly #idleTimeoutMs: number;
  readonly #readTimeoutMs: number;
  /** Oldest first. `position` is the number of messages before the event. */
  #events: { readonly position: number; readonly event: OrderedEvent }[] = [];
  #cancelTimeout: (() => void) | undefined;
  #readerState: ReaderState = 'idle';
  #hasOpenLoop = false;
  #receivedCount = 0;
  /** What has arrived since the queue became full; undefined while it has room. */
  #excessBytes: number | undefined;
  #allowedExcessBytes = 0;
  /** Undefined unless events are held. */
  #heldEvents: OrderedEvent[] | undefined;

  constructor(options: InboxOptions<Message>) {
    this.#idleTimeoutMs = options.processingTimeoutMs ?? defaultIdleTimeoutMs;
    this.#readTimeoutMs = options.processingTimeoutMs ?? defaultReadTimeoutMs;
    this.#source = options.source;
    const setExcess = (excessBytes: number | undefined): void => {
      this.#excessBytes = excessBytes;
      this.#updateSource();
    };
    const flow = { pause: () => setExcess(0), resume: () => setExcess(undefined) };
    const { costOf, highWater, gate } = options;
    this.#queue = new IncomingQueue({ costOf, highWater, flow, gate });
  }

  get unreadCount(): number {
    return this.#queue.size;
  }

  get firstUnread(): Message | undefined {
    return this.#queue.first;
  }

  get readCount(): number {
    return this.#receivedCount - this.#queue.size;
  }

  get isReading(): boolean {
    return this.#readerState === 'reading';
  }

  /** Whether a loop waits for a message that has not arrived. */
  get hasPendingRead(): boolean {
    return this.#queue.hasPendingRead;
  }

  /** Whether a loop has asked for a message, and has not been left early. Unlike `isReading`, this outlasts a timeout. */
  get hasOpenLoop(): boolean {
    return this.#hasOpenLoop;
  }

  push(message: Message): void {
    this.#receivedCount++;
    if (this.#excessBytes !== undefined && this.#allowedExcessBytes > 0) {
      this.#excessBytes += message.data.length + messageOverheadBytes;
      if (this.#excessBytes >= this.#allowedExcessBytes) this.#source.pause();
    }
    this.#queue.push(message);
  }

  /** Emits an event after the messages that have arrived so far. */
  pushEvent(event: OrderedEvent): void {
    if (this.#heldEvents !== undefined) return void this.#heldEvents.push(event);
    const position = this.#receivedCount + (event.heldMessages ?? 0);
    this.#events.push({ position, event });
    if (this.#events.length > maxPendingEvents) this.#emitEventsUpTo(Infinity);
    if (this.#queue.hasPendingRead || !this.isReading) this.#emitEventsUpTo(this.readCount);
    if (this.#readerState === 'absent') this.flushEvents();
    else if (this.#cancelTimeout !== undefined) return;
    else if (position > this.readCount)
      this.#restartTimeout(this.isReading ? this.#readTimeoutMs : this.#idleTimeoutMs);
    // Even without waiting, the loop must first get the message whose promise has just been resolved.
    else this.#restartTimeout(event.awaitsCurrentMessage === true ? this.#idleTimeoutMs : 0);
  }

  /**
   * Holds events back while the application cannot listen yet, because it waits for the promise of their emitter.
   * @returns a function to call just before that promise settles
   */
  holdEvents(): () => void {
    const held: OrderedEvent[] = (this.#heldEvents = []);
    const release = (): void => this.#releaseEvents();
    return () => (held.length === 0 ? release() : void setReaderTimeout(0, release));
  }

  /** Ends all loops after the unread messages. With an error, they throw it. */
  end(error?: Error): void {
    this.#queue.end(error);
  }

  /** Asks the gate again about the message that it has made wait. */
  retry(): void {
    this.#queue.retry();
  }

  /** Drops an unread message, which then counts as read. */
  remove(message: Message): void {
    this.#queue.remove(message);
  }

  /** Drops the unread messages. @param error replaces a normal end, if there has been one */
  clear(error?: Error): void {
    this.#queue.clear(error);
  }

  /** Emits the waiting events now, and later ones at once, until the application reads again. */
  flushEvents(): void {
    this.#releaseEvents();
    this.#readerState = 'absent';
    this.#stopTimeout();
    for (const pending of this.#events.splice(0)) {
      if (pending.event.hasListener?.() === false) this.#events.push(pending);
      else pending.event.emit();
    }
  }

  /** The application has closed the connection itself, so events wait only for a running loop that has messages left. */
  closedByApplication(): void {
    if (!this.isReading || this.unreadCount === 0) this.flushEvents();
  }

  /** Accepts the rest of a connection that is ending, because its end would wait behind messages that nobody may ever read. */
  liftBackpressure(): void {
    this.#allowedExcessBytes = maxExcessBytes;
    this.#updateSource();
  }

  restoreBackpressure(): void {
    this.#allowedExcessBytes = 0;
    this.#updateSource();
  }

  /** An iterator for one loop. @param beforeRead is called before each message is taken */
  reader(beforeRead?: () => void): QueueReader<Message> {
    const messages = this.#queue.reader();
    const reader: QueueReader<Message> = {
      next: () => {
        beforeRead?.();
        this.#readerMoved('reading', this.#readTimeoutMs);
        return messages.next();
      },
      return: () => {
        this.#readerMoved('idle', this.#idleTimeoutMs);
        return messages.return();
      },
      [Symbol.asyncIterator]: () => reader,
    };
    return reader;
  }

  #releaseEvents(): void {
    const held = this.#heldEvents ?? [];
    this.#heldEvents = undefined;
    for (const event of held) this.pushEvent(event);
  }

  #readerMoved(state: ReaderState, timeoutMs: number): void {
    this.#readerState = state;
    this.#hasOpenLoop = state === 'reading';
    if (this.#events.length === 0) return;
    this.#emitEventsUpTo(this.readCount);
    this.#restartTimeout(timeoutMs);
  }

  #emitEventsUpTo(position: number): void {
    while (this.#events[0] !== undefined && this.#events[0].position <= position)
      this.#events.shift()?.event.emit();
    if (this.#events.length === 0) this.#stopTimeout();
  }

  #restartTimeout(timeoutMs: number): void {
    this.#stopTimeout();
    if (this.#events.length > 0) this.#cancelTimeout = setReaderTimeout(timeoutMs, () => this.flushEvents());
  }

  #stopTimeout(): void {
    this.#cancelTimeout?.();
    this.#cancelTimeout = undefined;
  }

  #updateSource(): void {
    if (this.#excessBytes !== undefined && this.#excessBytes >= this.#allowedExcessBytes)
      this.#source.pause();
    else this.#source.resume();
  }
}
