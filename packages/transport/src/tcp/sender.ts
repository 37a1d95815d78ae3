import type { Socket } from 'node:net';
import { PayloadProtocol } from '@rserpool/pool-engine';
import type { Message } from '@rserpool/pool-engine';
import { nextTick, setImmediate } from '@rserpool/runtime';
import { encodeControlFrame } from '@rserpool/wire';
import { UnacknowledgedMessages } from '../unacknowledged-messages.ts';
import { currentTurn, isCurrentTurn } from './turns.ts';
import type { Receipt } from './receipt.ts';
import { batchFrames } from './write-batch.ts';

/** Size of the messages in one write. */
const batchBytes = 64 * 1024;

export interface SenderOptions {
  readonly socket: Socket;
  readonly receipt: Receipt;
  /** Called after each flush. */
  onFlushed(): void;
  /** The peer has acknowledged more messages. */
  onAcknowledged(): void;
  /** The peer does not accept a message, so it stays unsent. */
  onUnsendable(text: string): void;
}

/**
 * The sending half of an association. It sends messages in order, control frames before them, and CLOSE at the end. Everything from one turn
 * of the event loop is sent in one write. While the socket is full, messages wait here and not in the socket.
 */
export class Sender {
  readonly unacknowledged = new UnacknowledgedMessages();
  /** CLOSE was written to the socket, so no further message may follow. */
  closeSent = false;
  /** The socket has returned false from `write`. Its event 'drain' resets this. */
  socketFull = false;
  readonly #options: SenderOptions;
  #mode: 'waiting' | 'framed' | 'bare' | 'stopped' = 'waiting';
  #maxMessageBytes = 0;
  /** Ask the peer for an immediate acknowledgement. */
  #ackNow = false;
  #closing = false;
  #scheduled = false;
  #flushedInTurn = -1;
  #flushesSinceRead = 0;
  /** Reads and writes have taken turns, as those of requests and answers do. */
  #isAlternating = false;
  #heartbeatToken: number | undefined;
  #answerToken: number | undefined;
  /** Number of acknowledged messages, modulo 2^32. */
  #acknowledgedCount = 0;

  constructor(options: SenderOptions) {
    this.#options = options;
    options.socket.on('drain', () => {
      this.socketFull = false;
      this.#flush();
    });
  }

  /** Writes this side's hello at once. A waiting heartbeat shares the write, so that the peer can answer it together with its first message. */
  greet(hello: Uint8Array): void {
    this.#write([Buffer.concat([hello, ...this.#heartbeatFrames()])]);
  }

  /** Starts sending, after the peer's hello (`framed`), or because the peer uses ASAP without framing (`bare`). */
  open(mode: 'framed' | 'bare', maxMessageBytes: number): void {
    this.#mode = mode;
    this.#maxMessageBytes = maxMessageBytes;
    this.schedule();
  }

  stop(): void {
    this.#mode = 'stopped';
  }

  /** @param ackNow ask for an immediate acknowledgement, because the caller waits for room */
  add(message: Message, ackNow: boolean): void {
    this.unacknowledged.add(message);
    this.#ackNow ||= ackNow;
    this.schedule();
  }

  heartbeat(token: number): void {
    this.#heartbeatToken = token;
    this.schedule();
  }

  /** Answers only the latest heartbeat, so that a flood of them costs nothing. */
  answerHeartbeat(token: number): void {
    this.#answerToken = token;
    this.schedule();
  }

  /** Sends CLOSE after all messages. */
  close(): void {
    this.#closing = true;
    this.schedule();
  }

  /** Whether an ACK has no news but that a part of the next message has arrived. */
  repeats(count: number): boolean {
    return count === this.#acknowledgedCount && this.unacknowledged.sentCount > 0;
  }

  /** @returns false if the peer acknowledges messages that were never sent */
  acknowledged(count: number): boolean {
    const newly = (count - this.#acknowledgedCount) >>> 0;
    if (newly > this.unacknowledged.sentCount) return false;
    if (newly === 0) return true;
    this.#acknowledgedCount = count;
    this.unacknowledged.acknowledge(newly);
    this.#options.onAcknowledged();
    return true;
  }

  /** Bytes have arrived. */
  hasRead(): void {
    if (this.#flushesSinceRead > 0) this.#isAlternating = this.#flushesSinceRead === 1;
    this.#flushesSinceRead = 0;
  }

  /**
   * Schedules a flush. The first one in a turn of the event loop runs as soon as the caller returns. Everything added later in the same turn is
   * sent together at its end, so that updates about hundreds of elements need only one write to a registrar's peer.
   */
  schedule(): void {
    if (this.#scheduled) return;
    this.#scheduled = true;
    if (isCurrentTurn(this.#flushedInTurn)) setImmediate(this.#flushScheduled);
    else nextTick(this.#flushScheduled);
  }

  readonly #flushScheduled = (): void => {
    this.#scheduled = false;
    this.#flushesSinceRead += 1;
    // Counting turns costs another round of the event loop, which is wasted if no second flush follows.
    if (!this.#isAlternating || this.#flushesSinceRead > 1) this.#flushedInTurn = currentTurn();
    this.#flush();
  };

  #flush(): void {
    while ((this.#mode === 'framed' || this.#mode === 'bare') && !this.socketFull) {
      const messages = this.#takeBatch();
      if (messages === undefined) return;
      const wrote = this.#mode === 'framed' ? this.#writeFrames(messages) : this.#writeBare(messages);
      if (!wrote) break;
    }
    if (this.#mode !== 'stopped') this.#options.onFlushed();
  }

  /** @returns undefined if a message cannot be sent, which also ends the association */
  #takeBatch(): Message[] | undefined {
    const messages: Message[] = [];
    for (let bytes = 0; bytes < batchBytes && !this.closeSent;) {
      const next = this.unacknowledged.nextUnsent;
      if (next === undefined) break;
      const objection = this.#objection(next);
      if (objection !== undefined) {
        this.#options.onUnsendable(objection);
        return undefined;
      }
      this.unacknowledged.markSent();
      messages.push(next);
      bytes += next.data.length;
    }
    return messages;
  }

  #objection(message: Message): string | undefined {
    if (message.data.length > this.#maxMessageBytes) {
      return `message of ${message.data.length} bytes, the peer accepts ${this.#maxMessageBytes}`;
    }
    if (this.#mode === 'bare' && message.payloadProtocolId !== PayloadProtocol.asap) {
      return `payload protocol ${message.payloadProtocolId} to a peer that supports only ASAP`;
    }
    return undefined;
  }

  /** @returns false if there was nothing to write */
  #writeFrames(messages: readonly Message[]): boolean {
    const { receipt } = this.#options;
    const before = this.#heartbeatFrames();
    const hasAck = receipt.isDue || (messages.length > 0 && receipt.isPending);
    const ackCount = hasAck ? receipt.acknowledge() : undefined;
    const after: Uint8Array[] = [];
    if (this.#closing && !this.closeSent && this.unacknowledged.unsentCount === 0) {
      this.closeSent = true;
      after.push(encodeControlFrame({ type: 'close', count: receipt.acknowledge() }));
    }
    if (!hasAck && before.length + messages.length + after.length === 0) return false;
    this.#write(batchFrames({ before, ackCount, messages, ackNow: this.#ackNow, after }));
    if (this.unacknowledged.unsentCount === 0) this.#ackNow = false;
    return true;
  }

  #write(pieces: readonly Uint8Array[]): void {
    const { socket } = this.#options;
    if (pieces.length > 1) socket.cork();
    for (const piece of pieces) {
      if (!socket.write(piece)) this.socketFull = true;
    }
    if (pieces.length > 1) socket.uncork();
  }

  #heartbeatFrames(): Uint8Array[] {
    const { receipt } = this.#options;
    const frames: Uint8Array[] = [];
    if (this.#answerToken !== undefined) {
      frames.push(
        encodeControlFrame({ type: 'heartbeat-ack', count: receipt.acknowledge(), token: this.#answerToken }),
      );
    }
    if (this.#heartbeatToken !== undefined) {
      frames.push(
        encodeControlFrame({ type: 'heartbeat', count: receipt.acknowledge(), token: this.#heartbeatToken }),
      );
    }
    this.#answerToken = this.#heartbeatToken = undefined;
    return frames;
  }

  /** Without framing there are no acknowledgements, so a message counts as delivered when the kernel has accepted it. */
  #writeBare(messages: readonly Message[]): boolean {
    const { socket } = this.#options;
    if (this.#closing && this.unacknowledged.unsentCount === 0) this.closeSent = true;
    socket.cork();
    for (const message of messages) {
      const onWritten = (error?: Error | null): void => {
        if (error != null || this.#mode === 'stopped') return;
        this.unacknowledged.acknowledge(1);
        this.#options.onAcknowledged();
      };
      if (!socket.write(message.data, onWritten)) this.socketFull = true;
    }
    socket.uncork();
    return messages.length > 0;
  }
}
