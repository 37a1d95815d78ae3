import { clearTimeout, performance, queueMicrotask, setTimeout } from '@rserpool/runtime';
import { acknowledgeEveryBytes, acknowledgeEveryMessages } from '../limits.ts';

/** Counts received messages, and decides when to acknowledge them. */
export class Receipt {
  /** DATA frames taken for the application, modulo 2^32. */
  count = 0;
  #pendingMessages = 0;
  #pendingBytes = 0;
  /** A part of a message has arrived since the last acknowledgement. */
  #hasPart = false;
  /** When the first unacknowledged message arrived. */
  #pendingSinceMs = 0;
  #immediate = false;
  #timer: NodeJS.Timeout | undefined;
  readonly #delayMs: number;
  readonly #onDue: () => void;

  /** @param onDue called when an acknowledgement must be sent now */
  constructor(delayMs: number, onDue: () => void) {
    this.#delayMs = delayMs;
    this.#onDue = onDue;
  }

  /** There are unacknowledged messages, or parts of one. */
  get isPending(): boolean {
    return this.#pendingMessages > 0 || this.#hasPart;
  }

  /** An acknowledgement must be sent now, even if this side has no messages to send. */
  get isDue(): boolean {
    return this.#immediate;
  }

  received(sizeBytes: number, ackNow: boolean): void {
    this.count = (this.count + 1) >>> 0;
    if (!this.isPending) this.#pendingSinceMs = performance.now();
    this.#pendingMessages += 1;
    this.#pendingBytes += sizeBytes;
    if (
      ackNow ||
      this.#pendingMessages >= acknowledgeEveryMessages ||
      this.#pendingBytes >= acknowledgeEveryBytes
    )
      this.request();
    else this.#timer ??= setTimeout(this.#onTimer, this.#delayMs);
  }

  /** A message is incomplete. If it stays so, the old count is sent again, which tells the peer that its bytes are arriving. */
  receivedPart(): void {
    if (!this.isPending) this.#pendingSinceMs = performance.now();
    this.#hasPart = true;
    this.#timer ??= setTimeout(this.#onTimer, this.#delayMs);
  }

  /** Acknowledges all messages now. */
  request(): void {
    if (!this.isPending || this.#immediate) return;
    this.#immediate = true;
    queueMicrotask(this.#onDue); // behind the promises that the message settles, so that the ACK shares a write with what they send
  }

  /** Returns the count for a frame that is sent now. The timer keeps running, because restarting it would cost more than a message. */
  acknowledge(): number {
    this.#pendingMessages = this.#pendingBytes = 0;
    this.#immediate = this.#hasPart = false;
    return this.count;
  }

  stop(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }

  /** The message that started the timer may already be acknowledged, and later ones may be pending. */
  readonly #onTimer = (): void => {
    this.#timer = undefined;
    if (!this.isPending || this.#immediate) return;
    const leftMs = this.#pendingSinceMs + this.#delayMs - performance.now();
    if (leftMs > 0) this.#timer = setTimeout(this.#onTimer, leftMs);
    else this.request();
  };
}
