// Cuts the strings of a packed result out of its text. A program may keep them, so they must take no more memory than those of JSON.parse.
// A plain substring would fail at that in three ways: it keeps the whole text alive, it takes two bytes for each character if any character
// of the text needs them, and it is not shared with equal strings.
import { borrowUtf8, decodeUtf8 } from '@rserpool/core/internal';

/** Shorter substrings are copies: below 13 units in V8, and only single units in Bun's JavaScriptCore. */
const minSlicedLength = 'Bun' in globalThis ? 2 : 13;
/** V8's JSON.parse shares equal strings up to this length. */
const maxSharedLength = 10;
/** The short strings that were read last, by their hash. The size is a power of two. */
const sharedStrings = Array.from({ length: 4_096 }, () => '');
const beyondLatin1 = /[^\0-\xff]/g;

/** Reads consecutive parts of a text. */
export class StringReader {
  readonly #text: string;
  #at = 0;
  /** A part of the text that has only Latin-1, with one byte for each character. */
  #narrow = '';
  #narrowStart = 0;

  constructor(text: string) {
    this.#text = text;
  }

  get unitsLeft(): number {
    return this.#text.length - this.#at;
  }

  /** @param length in UTF-16 units, at most {@link unitsLeft} */
  read(length: number): string {
    const start = this.#at;
    this.#at += length;
    const isNarrow = this.#at <= this.#narrowStart + this.#narrow.length || this.#findNarrow(start);
    return isNarrow
      ? partOf(this.#narrow, start - this.#narrowStart, length)
      : partOf(this.#text, start, length);
  }

  /** @returns false if the string that begins at `start` has a character beyond Latin-1 */
  #findNarrow(start: number): boolean {
    const text = this.#text;
    beyondLatin1.lastIndex = start;
    const end = beyondLatin1.test(text) ? beyondLatin1.lastIndex - 1 : text.length;
    if (end < this.#at) return false;
    // A decoder chooses the narrowest form.
    this.#narrow = end - start === text.length ? text : decodeUtf8(borrowUtf8(text.substring(start, end)));
    this.#narrowStart = start;
    return true;
  }
}

function partOf(text: string, start: number, length: number): string {
  const end = start + length;
  if (length > maxSharedLength) return copyOfPart(text, start, end);
  let hash = 0;
  for (let at = start; at < end; at++) hash = Math.imul(hash ^ text.charCodeAt(at), 0x01000193);
  const slot = (hash ^ (hash >>> 16)) & (sharedStrings.length - 1);
  const known = sharedStrings[slot] ?? '';
  if (known.length === length && standsAt(known, text, start)) return known;
  return (sharedStrings[slot] = copyOfPart(text, start, end));
}

function standsAt(part: string, text: string, start: number): boolean {
  for (let at = 0; at < part.length; at++)
    if (part.charCodeAt(at) !== text.charCodeAt(start + at)) return false;
  return true;
}

/** Like `text.substring(start, end)`, but with memory of its own. */
function copyOfPart(text: string, start: number, end: number): string {
  if (end - start < minSlicedLength) return text.substring(start, end);
  const copy = text.charAt(start) + text.substring(start + 1, end);
  // Reading from a concatenation copies its parts. The comparison always holds, but without it a compiler would drop the read.
  return copy.charCodeAt(1) === text.charCodeAt(start + 1) ? copy : '';
}
