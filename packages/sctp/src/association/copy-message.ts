import { SctpError } from '../sctp-error.ts';
import type { OutgoingMessage } from './message.ts';

const utf8 = new TextEncoder();

/**
 * The bytes of a message, in memory that the caller cannot change afterwards. Every `send` for applications uses this function, so that the
 * engines need no copies. A string is encoded as UTF-8.
 * @returns undefined if `data` is neither a string nor a sequence of bytes
 * @internal
 */
export function copyMessageData(data: unknown): Uint8Array | undefined {
  if (typeof data === 'string') return utf8.encode(data);
  if (Array.isArray(data)) return data.every(isByte) ? Uint8Array.from(data as number[]) : undefined;
  // Unlike `instanceof`, this also recognises the arrays of another realm, as under Jest.
  if (!ArrayBuffer.isView(data) || Reflect.get(data, 'BYTES_PER_ELEMENT') !== 1) return undefined;
  // A Buffer stays a Buffer, because the application gets it back if it is not delivered. Its own `slice` would not copy.
  if (data instanceof Uint8Array && data.length > 0) return Uint8Array.prototype.slice.call(data);
  return data.byteLength === 0 ? new Uint8Array(0) : new Uint8Array(data as Int8Array);
}

/** A message that belongs to the engine. @throws SctpError invalid-argument */
export function copyMessage(data: unknown, options: Omit<OutgoingMessage, 'data'>): OutgoingMessage {
  const bytes = copyMessageData(data);
  if (bytes === undefined) {
    const type = Object.prototype.toString.call(data).slice('[object '.length, -1);
    throw new SctpError('invalid-argument', `send: expected a string or Uint8Array, got ${type}`);
  }
  return { ...options, data: bytes };
}

function isByte(value: unknown): boolean {
  return typeof value === 'number' && (value & 0xff) === value;
}
