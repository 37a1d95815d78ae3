import type { Message } from '@rserpool/pool-engine';
import { nextTick, setImmediate, setTimeout } from '@rserpool/runtime';
import type { TransportLimits } from '../limits.ts';
import { Errno, systemErrorName } from '../linux/c-library.ts';
import { costBytes } from '../unacknowledged-messages.ts';
import type { KernelSocket } from './kernel-socket.ts';
import { SctpFlag } from './sctp-structures.ts';

/**
 * Up to this many messages and bytes are sent with MSG_MORE, so that the kernel waits for the last one and puts them into one packet. The
 * limits are low, because the kernel would also wait when it has no room for the last one.
 */
const bundleMessages = 16;
const bundleBytes = 1_200;
/** Much larger than such a bundle. With a smaller send buffer, the socket would never count as writable. */
const leastBufferBytes = 64 * 1024;

/** The kernel does not report acknowledgements, so a message behind a fence asks for them, at intervals that double. */
const fencePollMs = { min: 1, max: 64 };

/** The part of a socket that the sender needs. */
export type SendingSocket = Pick<KernelSocket, 'send' | 'end' | 'queuedBytes' | 'setSendBuffer'>;

export interface KernelSenderOptions {
  readonly limits: TransportLimits;
  /** Size of the kernel's send buffer, as the kernel counts. */
  readonly sendBufferBytes: number;
  /** `wantsWritable` may have changed. */
  onWatch(): void;
  /** There is room again after `add` returned false. */
  onRoom(): void;
  /** The kernel has refused a message, and would always refuse it. */
  onRefused(text: string): void;
}

/**
 * The sending half of an association. It passes messages to the kernel as long as there is room, and queues the others. It keeps no copies,
 * because the kernel hands back undelivered messages (SCTP_SEND_FAILED_EVENT).
 *
 * Messages count for backpressure until the peer has acknowledged them. The sender estimates how much the kernel holds, and asks the kernel only
 * when that matters. While the application waits for room, the send buffer is reduced to the low water mark. The socket then becomes writable
 * as soon as the kernel holds less than that.
 */
export class KernelSender {
  readonly #options: KernelSenderOptions;
  #socket: SendingSocket | undefined;
  #associationId = 0;
  #waiting: Message[] = [];
  #next = 0;
  #waitingBytes = 0;
  /** For each fence that was not passed yet, the number of messages that were added before it. */
  readonly #fences = new Set<number>();
  #addedCount = 0;
  #isPollingFence = false;
  /** Upper limit of what the kernel holds, with messageOverheadBytes added for each message. */
  #handedBytes = 0;
  #number = 0;
  #bundledMessages = 0;
  #bundledBytes = 0;
  /** `add` has returned false, so `onRoom` must follow. */
  #owesRoom = false;
  /** The kernel has returned EAGAIN. */
  #blocked = false;
  #bufferIsSmall = false;
  #scheduled = false;
  #closing: 'no' | 'due' | 'sent' = 'no';
  /** The association has ended, and waiting messages are undelivered. */
  #ended = false;

  constructor(options: KernelSenderOptions) {
    this.#options = options;
  }

  /** The association is up. @param socket undefined if it has already ended */
  start(socket: SendingSocket | undefined, associationId: number): void {
    this.#socket = socket;
    this.#associationId = associationId;
    this.#ended ||= socket === undefined;
    this.#schedule();
  }

  /** @returns false if the caller should wait for `onRoom` */
  add(message: Message): boolean {
    const full = !this.#ended && this.heldBytes + message.data.length > this.#options.limits.highWaterBytes;
    this.#owesRoom ||= full;
    this.#waiting.push(message);
    this.#addedCount += 1;
    this.#waitingBytes += costBytes(message);
    this.#schedule();
    return !full;
  }

  /** Later messages wait until the peer has acknowledged all earlier ones. */
  fence(): void {
    this.#fences.add(this.#addedCount);
  }

  /** Upper limit of what waits here and in the kernel. */
  get heldBytes(): number {
    return this.#waitingBytes + this.#handedBytes;
  }

  /** The same, after asking the kernel what the peer has acknowledged. */
  unreadBytes(): number {
    if (this.#handedBytes > 0 && !this.#ended) this.#updateHandedBytes();
    return this.heldBytes;
  }

  /** Messages that were not passed to the kernel, oldest first. */
  get waiting(): readonly Message[] {
    return this.#waiting.slice(this.#next);
  }

  get wantsWritable(): boolean {
    return !this.#ended && (this.#blocked || this.#bufferIsSmall);
  }

  /** Closes gracefully after all added messages, including those added later in this turn. After that, the peer accepts no more. */
  close(): void {
    setImmediate(() => {
      this.#closing = 'due';
      this.#closeWhenEmpty();
    });
  }

  /** Stops sending. */
  stop(): void {
    this.#ended = true;
  }

  /** The socket is writable. */
  writable(): void {
    this.#blocked = false;
    const wasSmall = this.#bufferIsSmall;
    if (wasSmall) this.#resizeBuffer(false);
    if (wasSmall && this.#next === this.#waiting.length) this.#giveRoom();
    this.#flush();
  }

  /** Collects the messages of one turn, so that small messages share packets. */
  #schedule(): void {
    if (this.#socket === undefined || this.#scheduled || this.wantsWritable || this.#ended) return;
    this.#scheduled = true;
    nextTick(() => {
      this.#scheduled = false;
      this.#flush();
    });
  }

  #flush(): void {
    if (this.#handedBytes > this.#options.limits.lowWaterBytes) this.#updateHandedBytes();
    while (!this.#ended && !this.#blocked) {
      const message = this.#waiting[this.#next];
      if (message === undefined || this.#socket === undefined || this.#waitsAtFence()) break;
      this.#hand(this.#socket, message);
    }
    if (this.#ended)
      this.#giveRoom(); // nobody should wait now; `onDown` will hand back any further messages
    else if (this.#owesRoom) this.#giveRoomOrWait();
    this.#closeWhenEmpty();
    this.#options.onWatch();
  }

  /** The position of the next waiting message among all that were added. */
  get #nextPosition(): number {
    return this.#addedCount - (this.#waiting.length - this.#next);
  }

  #waitsAtFence(): boolean {
    if (!this.#fences.has(this.#nextPosition)) return false;
    if (this.#socket?.queuedBytes() === 0) {
      this.#fences.delete(this.#nextPosition);
      return false;
    }
    if (!this.#isPollingFence) this.#pollFence(fencePollMs.min);
    return true;
  }

  #pollFence(delayMs: number): void {
    this.#isPollingFence = true;
    setTimeout(() => {
      this.#isPollingFence = false;
      if (this.#ended) return;
      if (this.#socket?.queuedBytes() === 0) this.#flush();
      else this.#pollFence(Math.min(2 * delayMs, fencePollMs.max));
    }, delayMs);
  }

  #hand(socket: SendingSocket, message: Message): void {
    const associationId = this.#associationId;
    const { streamId, payloadProtocolId, data } = message;
    const info = { associationId, streamId, payloadProtocolId, context: this.#number, flags: 0 };
    const result = socket.send(data, info, this.#isBundled(data.length));
    if (result >= 0) this.#handed(message);
    else if (result === Errno.again) this.#blocked = true;
    else if (isGone(result)) this.#ended = true;
    else {
      this.#ended = true;
      this.#options.onRefused(
        `message of ${data.length} bytes on stream ${streamId}: ${systemErrorName(result)}`,
      );
    }
  }

  #isBundled(sizeBytes: number): boolean {
    this.#bundledMessages += 1;
    this.#bundledBytes += sizeBytes;
    const hasNext =
      this.#next + 1 < this.#waiting.length &&
      !this.#fences.has(this.#nextPosition + 1) &&
      this.#bundledMessages < bundleMessages &&
      this.#bundledBytes < bundleBytes;
    if (!hasNext) this.#bundledMessages = this.#bundledBytes = 0;
    return hasNext;
  }

  #handed(message: Message): void {
    const bytes = costBytes(message);
    this.#number = (this.#number + 1) >>> 0;
    this.#waitingBytes -= bytes;
    this.#handedBytes += bytes;
    this.#next += 1;
    // The array shrinks only when half of it is done, so the total cost is linear.
    if (2 * this.#next < this.#waiting.length) return;
    this.#waiting = this.#waiting.slice(this.#next);
    this.#next = 0;
  }

  /** The kernel counts more than the bytes of the messages, but never less. */
  #updateHandedBytes(): void {
    this.#handedBytes = Math.min(this.#handedBytes, this.#socket?.queuedBytes() ?? 0);
  }

  #giveRoomOrWait(): void {
    this.#updateHandedBytes();
    if (this.heldBytes <= this.#options.limits.lowWaterBytes) this.#giveRoom();
    else if (!this.#isPollingFence) this.#resizeBuffer(true); // at a fence the socket would be writable at once
  }

  #giveRoom(): void {
    if (!this.#owesRoom) return;
    this.#owesRoom = false;
    this.#options.onRoom();
  }

  #resizeBuffer(small: boolean): void {
    const { sendBufferBytes, limits } = this.#options;
    this.#bufferIsSmall = small;
    const smallBytes = Math.min(Math.max(limits.lowWaterBytes, leastBufferBytes), sendBufferBytes);
    this.#socket?.setSendBuffer(small ? smallBytes : sendBufferBytes);
  }

  #closeWhenEmpty(): void {
    if (
      this.#closing !== 'due' ||
      this.#socket === undefined ||
      this.#ended ||
      this.#next < this.#waiting.length
    )
      return;
    this.#closing = 'sent';
    this.#socket.end(this.#associationId, SctpFlag.endOfAssociation);
  }
}

/** Whether the association is shutting down or has ended. A notification of the kernel says why. */
function isGone(errno: number): boolean {
  return errno === Errno.brokenPipe || errno === Errno.shutdown || errno === Errno.notConnected;
}
