// A large binary item or upload part is a message of its own, after its head. The sender then need not copy it behind the
// head, and the receiver need not copy it out again to give the application a whole ArrayBuffer.
import { PayloadProtocol } from '@rserpool/pool-engine';
import type { Message } from '@rserpool/pool-engine';
import { callMessage } from './call-messages.ts';
import type { CallReply, CallRequest, Received } from './call-messages.ts';
import { bufferOver, isBuffer } from './value-notes.ts';
import { isBulk } from './values.ts';
import type { EncodedValue } from './values.ts';

type Head = CallRequest | CallReply;

/** Other values are kept in their encoded form, such as an input for its idempotency key, so the application needs a copy anyway. */
function isChunk({ type }: Head): boolean {
  return type === 'item' || type === 'part';
}

export function travelsAsBulk(head: Head, value: EncodedValue): value is Uint8Array {
  return typeof value === 'object' && isBulk(value) && isChunk(head);
}

/**
 * @param onReleased see {@link Message.onReleased}
 * @returns false if the connection has no room for more
 */
export function sendBulk(
  connection: { send(message: Message): boolean },
  head: Head,
  bytes: Uint8Array,
  cookie: Uint8Array | undefined,
  onReleased?: Message['onReleased'],
): boolean {
  const announcement = { ...head, follows: isBuffer(bytes) ? 'buffer' : 'bytes' };
  connection.send(callMessage(announcement, undefined, cookie));
  return connection.send({
    payloadProtocolId: PayloadProtocol.unspecified,
    streamId: 0,
    data: bytes,
    onReleased,
  });
}

/** Reads the messages of one connection, and joins each head that announces bytes with the next message. */
export class BulkReader<Kind extends Head> {
  readonly #readOne: (message: Message) => Received<Kind> | undefined;
  #announcement: Received<Kind & { readonly follows?: unknown }> | undefined;

  constructor(readOne: (message: Message) => Received<Kind> | undefined) {
    this.#readOne = readOne;
  }

  /** In a joined message, `value` and `encoded` share their memory. @returns undefined for a malformed message */
  read(message: Message): Received<Kind> | 'incomplete' | undefined {
    if (this.#announcement !== undefined) {
      const { head, cookie } = this.#announcement;
      const memory = memoryOf(message.data);
      const value = head.follows === 'buffer' ? bufferOver(memory) : new Uint8Array(memory);
      this.#announcement = undefined;
      return { head, value, encoded: value, cookie };
    }
    const received = this.#readOne(message);
    if (received === undefined || !isChunk(received.head) || !('follows' in received.head)) return received;
    this.#announcement = received;
    return 'incomplete';
  }
}

/** An ArrayBuffer with exactly these bytes. Transports usually deliver a large message in one. */
function memoryOf(data: Uint8Array): ArrayBufferLike {
  return data.buffer.byteLength === data.length ? data.buffer : new Uint8Array(data).buffer;
}
