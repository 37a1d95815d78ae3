// Every file that users write becomes text here. Text is UTF-8, or UTF-16 with a byte order mark. No encoding is guessed.
import { readFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js';

/** The input is not text in a supported encoding. The message never quotes the input, which may be a key. */
export class TextEncodingError extends Error {
  override readonly name = 'TextEncodingError';
}

export interface DecodeOptions {
  /** For lists whose items end with NUL. Other text has no NUL, and that rule rejects UTF-16 without a mark, which can be valid UTF-8. */
  readonly allowNul?: boolean;
  /** For a format whose own parser checks the parts that count. Invalid bytes then become U+FFFD. */
  readonly allowInvalidBytes?: boolean;
}

/** A decoder needs this many bytes to tell UTF-16 by its mark. */
const utf16MarkBytes = 2;

/**
 * Decodes a whole input. The byte order mark is dropped, and line ends are kept.
 * @param name the input's name in error messages, such as its path or `standard input`
 * @throws TextEncodingError
 */
export function decodeText(bytes: Uint8Array, name: string, options: DecodeOptions = {}): string {
  return createDecoder(bytes, name, options)(bytes, { stream: false });
}

/** @throws TextEncodingError, or the error of the file system */
export async function readText(path: string): Promise<string> {
  return decodeText(await readFile(path), path);
}

/** @throws TextEncodingError, or the error of the file system */
export function readTextSync(path: string): string {
  return decodeText(readFileSync(path), path);
}

/**
 * Decodes an input as it arrives, like {@link decodeText}. No part is empty or ends inside a line end, so {@link splitLines} can take each part.
 * @throws TextEncodingError when it reaches the chunk with the bad bytes
 */
export async function* decodeTextStream(
  chunks: AsyncIterable<Uint8Array>,
  name: string,
  options: DecodeOptions = {},
): AsyncGenerator<string, void> {
  let decode: Decode | undefined;
  let undecoded: Uint8Array = new Uint8Array();
  let heldReturns = '';
  for await (const chunk of chunks) {
    undecoded = undecoded.length === 0 ? chunk : Buffer.concat([undecoded, chunk]);
    if (decode === undefined && undecoded.length < utf16MarkBytes) continue;
    decode ??= createDecoder(undecoded, name, options);
    const text = heldReturns + decode(undecoded, { stream: true });
    undecoded = new Uint8Array();
    heldReturns = /\r*$/.exec(text.slice(-2))?.[0] ?? '';
    const part = text.slice(0, text.length - heldReturns.length);
    if (part !== '') yield part;
  }
  decode ??= createDecoder(undecoded, name, options);
  const lastPart = heldReturns + decode(undecoded, { stream: false });
  if (lastPart !== '') yield lastPart;
}

/**
 * For a log that a program has written, which can have a stray byte, or be longer than a string. Only UTF-16 with a byte order mark is
 * decoded. Other bytes are returned unchecked, for a reader that takes them as UTF-8.
 * @throws TextEncodingError
 */
export function transcodeToUtf8(bytes: Buffer, name: string): Buffer {
  const encoding = getBOMEncoding(bytes) ?? 'utf-8';
  return encoding === 'utf-8' ? bytes : Buffer.from(decodeText(bytes, name, { allowNul: true }));
}

/** LF, CRLF, or CR CR LF. Windows makes the last of a CRLF that a program writes in text mode, as Python's `csv` does. */
export const lineFeedEnd = /\r{0,2}\n/;
const anyLineEnd = new RegExp(`${lineFeedEnd.source}|\\r`);

/** Splits at LF, CRLF and CR. As with `String.split`, the last item is what follows the last line end, and may be empty. */
export function splitLines(text: string): string[] {
  return text.split(anyLineEnd);
}

type Decode = (bytes: Uint8Array, options: { readonly stream: boolean }) => string;

/** The Encoding Standard's "decode" algorithm, except that bad bytes are an error instead of U+FFFD. */
function createDecoder(start: Uint8Array, name: string, options: DecodeOptions): Decode {
  const { allowNul = false, allowInvalidBytes = false } = options;
  const decoder = new TextDecoder(getBOMEncoding(start) ?? 'utf-8', { fatal: !allowInvalidBytes });
  return (bytes, streaming) => {
    let text: string;
    try {
      text = decoder.decode(bytes, streaming);
    } catch (cause) {
      if ((cause as NodeJS.ErrnoException).code === 'ERR_STRING_TOO_LONG') throw cause;
      throw new TextEncodingError(`${name} is not valid ${decoder.encoding.toUpperCase()}. Save it as UTF-8`);
    }
    if (!allowNul && text.includes('\0'))
      throw new TextEncodingError(
        `${name} has NUL bytes, as binary files and UTF-16 without a byte order mark do. Save it as UTF-8 text`,
      );
    return text;
  };
}
