// For short messages, allocating an ArrayBuffer or calling a TextEncoder takes longer than everything else that is done with them.
import { textBytes, textFromBytes } from '@rserpool/wire';

// Every JavaScript runtime has it, but the type libraries allowed in this package do not.
declare class TextEncoder {
  encodeInto(text: string, bytes: Uint8Array): { readonly written: number };
}

const encoder = new TextEncoder();
/** Room for a text that fills a message: a character has three bytes at most. Memory is taken only as far as it is written. */
const maxScratchBytes = 3 * 1_048_576;
const smallScratch = new Uint8Array(32_768);
/** A full collection frees it, so that one large text does not cost an idle process megabytes. */
let largeScratch: WeakRef<Uint8Array> | undefined;

const slabBytes = 8_192;
let slab = new ArrayBuffer(slabBytes);
let usedBytes = 0;

/** Zeroes, in a buffer that they share with others, as Node's Buffers do. Copy what is kept for long. */
export function allocate(lengthBytes: number): Uint8Array {
  if (lengthBytes > slabBytes / 8) return new Uint8Array(lengthBytes);
  if (usedBytes + lengthBytes > slabBytes) {
    slab = new ArrayBuffer(slabBytes);
    usedBytes = 0;
  }
  usedBytes += lengthBytes;
  return new Uint8Array(slab, usedBytes - lengthBytes, lengthBytes);
}

/** UTF-8 that the next call overwrites. For a long text, this and a copy take a fraction of the time of `textBytes`. */
export function borrowUtf8(text: string): Uint8Array {
  const mostBytes = 3 * text.length;
  if (mostBytes > maxScratchBytes) return textBytes(text);
  let scratch = mostBytes <= smallScratch.length ? smallScratch : largeScratch?.deref();
  if (scratch === undefined || mostBytes > scratch.length) {
    scratch = new Uint8Array(Math.min(2 * mostBytes, maxScratchBytes));
    largeScratch = new WeakRef(scratch);
  }
  return scratch.subarray(0, encoder.encodeInto(text, scratch).written);
}

/** A copy from {@link allocate}. */
export function copyBytes(bytes: Uint8Array): Uint8Array {
  if (bytes.length > slabBytes / 8) return new Uint8Array(bytes);
  const copy = allocate(bytes.length);
  copy.set(bytes);
  return copy;
}

/** UTF-8, perhaps from {@link allocate}. */
export function encodeUtf8(text: string): Uint8Array {
  if (text.length > 128) return copyBytes(borrowUtf8(text));
  const bytes = allocate(text.length);
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at);
    if (code > 0x7f) return copyBytes(borrowUtf8(text));
    bytes[at] = code;
  }
  return bytes;
}

/** Reused for each short text. */
const codesOfLength = Array.from({ length: 49 }, (_, length) => Array.from({ length }, () => 0));

/** @returns an empty text for bytes that are not UTF-8 */
export function decodeUtf8(bytes: Uint8Array, start = 0, end = bytes.length): string {
  const codes = codesOfLength[end - start];
  if (codes !== undefined) {
    let bits = 0;
    for (let at = start; at < end; at++) bits |= codes[at - start] = bytes[at] ?? 0;
    if (bits <= 0x7f) return String.fromCharCode(...codes);
  }
  return textFromBytes(bytes.subarray(start, end)) ?? '';
}
