// A state travels as bytes. The application can save it and read it as text.
import { textBytes } from '@rserpool/wire';
import { ErrorCode, RSerPoolError } from '../rserpool-error.ts';

/**
 * A state, or a part of one, that was received. It is a Uint8Array that converts to a string as a Buffer does, so `Number(state)` reads its
 * text. Copies of it lack that conversion and `text`.
 */
export interface StateBytes extends Uint8Array {
  /** The bytes decoded as UTF-8. @throws RSerPoolError invalid-argument if they are not */
  text(): string;
}

/** The parts of a state that was received, each with `text()`. */
export type PartsWithText<Parts> = { readonly [Name in keyof Parts]: StateBytes };

/** It keeps a leading U+FEFF, so that every saved string reads back unchanged. */
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** Adds `text` and `toString` to this array. They are not enumerable, so comparisons, copies and logs see only the bytes. */
export function withText(bytes: Uint8Array): StateBytes {
  const text = (): string => decodeState(bytes);
  const toString = (...range: Parameters<Buffer['toString']>): string =>
    Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString(...range);
  return Object.defineProperties(bytes, {
    text: { value: text, configurable: true },
    toString: { value: toString, configurable: true },
  }) as StateBytes;
}

function decodeState(bytes: Uint8Array): string {
  try {
    return decoder.decode(bytes);
  } catch (cause) {
    const text = `session state of ${bytes.length} bytes: expected UTF-8 text, got other bytes; use a binary state as a Uint8Array, without text()`;
    throw new RSerPoolError(ErrorCode.invalidArgument, text, { cause });
  }
}

/** @throws RSerPoolError invalid-argument if UTF-8 cannot hold the string, since the next server would get another one */
export function encodeState(state: string, name: string): Uint8Array {
  const index = state.search(/\p{Surrogate}/u);
  if (index < 0) return textBytes(state);
  const text = `${name}: the string has half of a character (a lone surrogate) at index ${index}; cut it between characters, or save JSON.stringify(state)`;
  throw new RSerPoolError(ErrorCode.invalidArgument, text);
}
