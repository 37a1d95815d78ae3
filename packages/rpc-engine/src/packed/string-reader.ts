// Cuts the strings of a packed result out of its text. A program may keep them, so they must take no more memory than those of JSON.parse.
// A plain substring would fail at that in three ways: it keeps the whole text alive, it takes two bytes for each character if any character
// of the text needs them, and it is not shared with equal strings.
import { borrowUtf8, decodeUtf8 } from '@rserpool/pool-engine/internal';

/** Shorter substrings are copies: below 13 units in V8, and only single units in Bun's JavaScriptCore. */
const minSlicedLength = 'Bun' in globalThis ? 2 : 13;
/** V8's JSON.parse shares equal strings up to this length. */
const maxSharedLength = 10;
/** The short strings that were read last, by their hash. The size is a power of two. */
const sharedStrings = Array.from({ length: 4_096 }, () => '');
/** The units of each, and how many it has. V8 is slow at reading strings that have many internal forms, as these do. */
const slotUnits = maxSharedLength + 1;
const sharedUnits = new Uint16Array(sharedStrings.length * slotUnits);
const beyondLatin1 = /[^\0-\xff]/;
/** The arguments of `String.fromCharCode` for each length up to 64. A decoder is faster for longer strings. */
const unitsByLength = Array.from({ length: 65 }, (_, length) => Array.from({ length }, () => 0));

/** Reads consecutive parts of a text. */
export class StringReader {
  readonly #text: string;
  /** Whether the text takes two bytes for each character. */
  readonly #isWide: boolean;
  #at = 0;

  constructor(text: string) {
    this.#text = text;
    this.#isWide = beyondLatin1.test(text);
  }

  get unitsLeft(): number {
    return this.#text.length - this.#at;
  }

  /** @param length in UTF-16 units, at most {@link unitsLeft} */
  read(length: number): string {
    const start = this.#at;
    const end = (this.#at += length);
    if (length > maxSharedLength) return this.#copy(start, end);
    const text = this.#text;
    let hash = 0;
    for (let at = start; at < end; at++) hash = Math.imul(hash ^ text.charCodeAt(at), 0x01000193);
    const slot = (hash ^ (hash >>> 16)) & (sharedStrings.length - 1);
    const first = slot * slotUnits;
    let differences = (sharedUnits[first] ?? 0) ^ length;
    sharedUnits[first] = length;
    for (let index = 1; index <= length; index++) {
      const unit = text.charCodeAt(start + index - 1);
      differences |= (sharedUnits[first + index] ?? 0) ^ unit;
      sharedUnits[first + index] = unit;
    }
    return differences === 0 ? (sharedStrings[slot] ?? '') : (sharedStrings[slot] = this.#copy(start, end));
  }

  #copy(start: number, end: number): string {
    return this.#isWide ? narrowestCopyOfPart(this.#text, start, end) : copyOfPart(this.#text, start, end);
  }
}

/** `String.fromCharCode` and a decoder take one byte for each character if they can. */
function narrowestCopyOfPart(text: string, start: number, end: number): string {
  const units = unitsByLength[end - start];
  if (units !== undefined) {
    for (let at = start; at < end; at++) units[at - start] = text.charCodeAt(at);
    return String.fromCharCode(...units);
  }
  const part = text.substring(start, end);
  return beyondLatin1.test(part) ? copyOfPart(text, start, end) : decodeUtf8(borrowUtf8(part));
}

/** Like `text.substring(start, end)`, but with memory of its own. */
function copyOfPart(text: string, start: number, end: number): string {
  if (end - start < minSlicedLength) return text.substring(start, end);
  const copy = text.charAt(start) + text.substring(start + 1, end);
  // Reading from a concatenation copies its parts. The comparison always holds, but without it a compiler would drop the read.
  return copy.charCodeAt(1) === text.charCodeAt(start + 1) ? copy : '';
}
