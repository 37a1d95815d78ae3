// For short messages, allocating an ArrayBuffer or calling a TextEncoder takes longer than everything else that is done with them.
import { textBytes, textFromBytes } from '@rserpool/wire';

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

/** UTF-8, perhaps from {@link allocate}. */
export function encodeUtf8(text: string): Uint8Array {
  if (text.length > 256) return textBytes(text);
  const bytes = allocate(text.length);
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at);
    if (code > 0x7f) return textBytes(text);
    bytes[at] = code;
  }
  return bytes;
}

/** @returns an empty text for bytes that are not UTF-8 */
export function decodeUtf8(bytes: Uint8Array, start = 0, end = bytes.length): string {
  const codes = [];
  for (let at = start; at < end; at++) {
    const code = bytes[at] ?? 0;
    if (code > 0x7f || end - start > 48) return textFromBytes(bytes.subarray(start, end)) ?? '';
    codes.push(code);
  }
  return String.fromCharCode(...codes);
}
