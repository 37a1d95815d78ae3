import { checkMessage, messageOverheadBytes } from '@rserpool/pool-engine';
import type { Association, AssociationHandler, DownReason, Message } from '@rserpool/pool-engine';
import type { MessageTransport } from '@rserpool/wire';

export const maxMessageBytes = 2 ** 20;
/** Of messages that the other side's application has not taken. With more, the sender waits. */
const windowBytes = 2 ** 20;
/** Above this, the sender has not waited, and the channel is aborted. */
const maxHeldBytes = 16 * windowBytes;

/** What the two ends of a channel tell each other. `value` is the payload protocol identifier of `data`, and the bytes of `credit`. */
export interface ChannelFrame {
  readonly type: 'data' | 'credit' | 'close' | 'abort';
  readonly value?: number;
  readonly data?: Uint8Array;
}

/** A link has no addresses, so the name of its machine stands in for one. */
export const placeOf = (name: string): MessageTransport => ({
  protocol: 'tcp',
  addresses: [name],
  port: 0,
  use: 'data-control',
});

const costOf = (data: Uint8Array): number => data.length + messageOverheadBytes;

/**
 * One of the associations that share a link. Each has its own window, so that a job whose output nobody reads stops no other job.
 * It has one stream, and hands back no messages, since the sessions of jobs never continue elsewhere.
 */
export class Channel implements Association {
  readonly local = placeOf('here');
  readonly remote: MessageTransport;
  unreadBytes = 0;
  /** Set by the link, before anything arrives. */
  handler: AssociationHandler | undefined;
  readonly #write: (frame: ChannelFrame) => void;
  readonly #forget: () => void;
  /** Messages that the application has not taken. */
  readonly #held: Message[] = [];
  #heldBytes = 0;
  /** Taken by the application since the last credit. */
  #takenBytes = 0;
  #isPaused = false;
  #owesWritable = false;
  #hasClosed = false;
  /** Set once nothing more can arrive. The handler learns it after the held messages. */
  #end: DownReason | undefined;

  constructor(remote: MessageTransport, write: (frame: ChannelFrame) => void, forget: () => void) {
    this.remote = remote;
    this.#write = write;
    this.#forget = forget;
  }

  send(message: Message): boolean {
    checkMessage(message, maxMessageBytes);
    if (this.#hasClosed || this.#end !== undefined) return true;
    this.#write({ type: 'data', value: message.payloadProtocolId, data: message.data });
    this.unreadBytes += costOf(message.data);
    this.#owesWritable ||= this.unreadBytes >= windowBytes;
    return !this.#owesWritable;
  }

  roundTripTimeMs(): undefined {
    return undefined;
  }

  pause(): void {
    this.#isPaused = true;
  }

  resume(): void {
    this.#isPaused = false;
    queueMicrotask(() => this.#deliver());
  }

  close(): void {
    if (!this.#hasClosed && this.#end === undefined) this.#write({ type: 'close' });
    this.#hasClosed = true;
  }

  abort(): void {
    if (this.#end === undefined) this.#write({ type: 'abort' });
    this.#held.length = 0;
    this.end('aborted');
  }

  receive({ type, value = 0, data = new Uint8Array(0) }: ChannelFrame): void {
    if (type === 'data') {
      this.#held.push({ payloadProtocolId: value, streamId: 0, data });
      this.#heldBytes += costOf(data);
      if (this.#heldBytes > maxHeldBytes) this.abort();
      else this.#deliver();
    } else if (type === 'credit') {
      this.unreadBytes -= value;
      this.handler?.onProgress?.('out');
      if (!this.#owesWritable || this.unreadBytes > windowBytes / 2) return;
      this.#owesWritable = false;
      this.handler?.onWritable();
    } else {
      if (type === 'close') this.close();
      this.end(type === 'close' ? 'closed' : 'aborted');
    }
  }

  /** Nothing more can arrive. */
  end(reason: DownReason): void {
    this.#end ??= reason;
    this.#forget();
    queueMicrotask(() => this.#deliver());
  }

  #deliver(): void {
    // An application that has paused until there is room would wait for ever after the end.
    while (!this.#isPaused || (this.#end !== undefined && this.#owesWritable)) {
      const message = this.#held.shift();
      if (message === undefined) break;
      this.#heldBytes -= costOf(message.data);
      this.#takenBytes += costOf(message.data);
      this.handler?.onMessage(message);
    }
    if (this.#end === undefined && this.#takenBytes >= windowBytes / 8) {
      this.#write({ type: 'credit', value: this.#takenBytes });
      this.#takenBytes = 0;
    }
    if (this.#end === undefined || this.#held.length > 0) return;
    const { handler } = this;
    this.handler = undefined;
    handler?.onDown(this.#end, []);
  }
}
