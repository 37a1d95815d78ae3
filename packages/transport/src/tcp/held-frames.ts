import type { Message, SharedPlaces } from '@rserpool/pool-engine';
import type { DataFrame } from '@rserpool/wire';
import type { TransportLimits } from '../limits.ts';
import { costBytes } from '../unacknowledged-messages.ts';
import type { Receipt } from './receipt.ts';

export interface HeldFramesOptions {
  readonly limits: TransportLimits;
  readonly receipt: Receipt;
  /** Bytes of all associations: in incomplete messages, and in those that wait for a paused application. */
  readonly budgets: { readonly parts: SharedPlaces; readonly held: SharedPlaces };
  /** The peer's address, whose shares of the budgets are used. */
  readonly address: string;
}

/** An incomplete message up to this size is always accepted, even if the peer's address has used up its share. */
const smallPartBytes = 4_096;

/**
 * Messages that arrived for a paused application, oldest first. They are taken off the socket to reach the acknowledgements and heartbeats
 * behind them. As a rule they stay unacknowledged, and that is what stops the peer. The incomplete message after them is counted here too.
 */
export class HeldFrames {
  readonly #options: HeldFramesOptions;
  /** Frames before index `first` are gone, and those before index `unacknowledged` are acknowledged. */
  #frames: (DataFrame | undefined)[] = [];
  #first = 0;
  #unacknowledged = 0;
  /** Both count as the peer's `UnacknowledgedMessages` does. */
  #bytes = 0;
  #acknowledgedBytes = 0;
  /** One of the frames says that the peer waits for room. */
  #peerWaits = false;
  /** Received bytes of an incomplete message. */
  #partBytes = 0;

  constructor(options: HeldFramesOptions) {
    this.#options = options;
  }

  get isEmpty(): boolean {
    return this.#bytes === 0;
  }

  /** A peer with our limits cannot fill it, since it would abort first. Many peers together can use up the budget. */
  get isFull(): boolean {
    const { limits, budgets, address } = this.#options;
    const isOverLimit = this.#bytes - this.#acknowledgedBytes > limits.maxBufferedBytes;
    return isOverLimit || budgets.held.refusalOf(address) !== undefined;
  }

  /**
   * Counts the incomplete message. Small ones are always accepted, because otherwise nobody at this address could communicate any more.
   * @returns why it must not grow to this size
   */
  holdPart(sizeBytes: number): string | undefined {
    if (sizeBytes === this.#partBytes) return undefined;
    const { budgets, address } = this.#options;
    const growthBytes = sizeBytes - this.#partBytes;
    const isAllowed = growthBytes < 0 || sizeBytes <= smallPartBytes;
    const refusal = isAllowed ? undefined : budgets.parts.refusalOf(address, growthBytes);
    if (refusal !== undefined) return refusal;
    budgets.parts.take(address, growthBytes);
    this.#partBytes = sizeBytes;
    return undefined;
  }

  add(frame: DataFrame): void {
    this.#frames.push(frame);
    this.#peerWaits ||= frame.ackNow;
    this.#count(costBytes(frame.message));
  }

  /** Removes the oldest message, and has it acknowledged. */
  take(): Message | undefined {
    const frame = this.#frames[this.#first];
    if (frame === undefined) return undefined;
    if (this.#first === this.#unacknowledged) this.#acknowledge(frame, frame.ackNow);
    this.#frames[this.#first++] = undefined;
    this.#acknowledgedBytes -= costBytes(frame.message);
    this.#count(-costBytes(frame.message));
    this.#peerWaits &&= !this.isEmpty;
    // The array shrinks only when half of it is empty, so the total cost is linear.
    if (2 * this.#first >= this.#frames.length) {
      this.#frames = this.#frames.slice(this.#first);
      this.#unacknowledged -= this.#first;
      this.#first = 0;
    }
    return frame.message;
  }

  /**
   * This side waits for room. If the peer does too, each may have paused until the other reads. So this acknowledges as much as a peer sends
   * before it waits, as SCTP's receive window does.
   */
  makeRoomForPeer(): void {
    const { highWaterBytes, maxMessageBytes } = this.#options.limits;
    while (this.#peerWaits && this.#acknowledgedBytes < highWaterBytes + maxMessageBytes) {
      const frame = this.#frames[this.#unacknowledged];
      if (frame === undefined) return;
      this.#acknowledge(frame, true);
    }
  }

  /** Empties it. @returns the messages that the peer considers delivered */
  clear(): Message[] {
    const acknowledged = this.#frames.slice(this.#first, this.#unacknowledged);
    this.#frames = [];
    this.#first = this.#unacknowledged = this.#acknowledgedBytes = 0;
    this.#count(-this.#bytes);
    this.holdPart(0);
    return acknowledged.flatMap((frame) => frame?.message ?? []);
  }

  #acknowledge(frame: DataFrame, atOnce: boolean): void {
    this.#unacknowledged += 1;
    this.#acknowledgedBytes += costBytes(frame.message);
    this.#options.receipt.received(frame.message.data.length, atOnce);
  }

  #count(bytes: number): void {
    this.#bytes += bytes;
    this.#options.budgets.held.take(this.#options.address, bytes);
  }
}
