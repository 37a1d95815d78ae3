// Whether a result is too large must not depend on its form. So a value is packed only if its JSON form, with notes, would fit into a message.
import { borrowUtf8 } from '@rserpool/pool-engine/internal';
import { maxValueBytes } from '../values.ts';

/** As in -0.0000012345678901234567. */
const maxFloatBytes = 25;
/** As in \u001f. */
const maxUnitBytes = 6;
const dateBytes = '"0000-00-00T00:00:00.000Z"'.length;
const noteSyntaxBytes = '["",[]],'.length;
const plainKey = /^[ !#-[\]-~]*$/;
const escaped = /["\\\0-\x1f]/;
const surrogatePair = /[\ud800-\udbff]/g;

/** Holds the floats of one value at a time, and more than fit into a message. Memory is taken only as far as it is written. */
let floatScratch: Float64Array | undefined;

export function integerBytes(integer: number): number {
  let sizeBytes = integer < 0 ? 2 : 1;
  for (let limit = 10, rest = Math.abs(integer); rest >= limit; limit *= 10) sizeBytes++;
  return sizeBytes;
}

/** With its quotes. */
export function keyBytesOf(key: string): number {
  return plainKey.test(key) ? key.length + '""'.length : borrowUtf8(JSON.stringify(key)).length;
}

/**
 * Adds up the size of a value's JSON form without writing it. It is never too low, and too high by a few bytes for each record with
 * `undefined` and each character beyond the Basic Multilingual Plane.
 */
export class JsonSize {
  /** Of all but the floats and the characters of strings. Those take longer to measure, and are measured only near the limit. */
  knownBytes = '\t![]'.length;
  readonly #floats = (floatScratch ??= new Float64Array(maxValueBytes / Float64Array.BYTES_PER_ELEMENT));
  #floatCount = 0;

  /** @param pathBytes of the path in a note, without its brackets */
  addNote(type: string, pathBytes: number): void {
    this.knownBytes += noteSyntaxBytes + type.length + pathBytes;
  }

  addDate(pathBytes: number): void {
    this.knownBytes += dateBytes;
    this.addNote('date', pathBytes);
  }

  addFloat(float: number, pathBytes: number): void {
    this.#floats[this.#floatCount++] = float;
    if (float === 0) this.addNote('-0', pathBytes);
    else if (!Number.isFinite(float)) this.addNote('"number"', pathBytes); // the value is in quotes too
  }

  /**
   * @param text all strings in a row
   * @param textBytes its size in UTF-8
   */
  fits(text: string, textBytes: number): boolean {
    const roomBytes = maxValueBytes - this.knownBytes;
    const mostFloatBytes = maxFloatBytes * this.#floatCount;
    if (maxUnitBytes * text.length + mostFloatBytes <= roomBytes) return true;
    const stringBytes = textBytes + escapeBytes(text, textBytes);
    if (stringBytes + mostFloatBytes <= roomBytes) return true;
    const floats = this.#floats.subarray(0, this.#floatCount);
    return stringBytes + floats.reduce((sum, float) => sum + String(float).length, 0) <= roomBytes;
  }
}

function escapeBytes(text: string, textBytes: number): number {
  const addedBytes = escaped.test(text) ? JSON.stringify(text).length - text.length - '""'.length : 0;
  // The halves of a pair may belong to two strings, and JSON then escapes both.
  const pairs = textBytes === text.length ? 0 : (text.match(surrogatePair)?.length ?? 0);
  return addedBytes + pairs * (2 * maxUnitBytes - 4);
}
