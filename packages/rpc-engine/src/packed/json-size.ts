// Whether a result is too large must not depend on its form. So a value is packed only if its JSON form, with notes, surely fits into a
// message. Near the limit it travels as JSON, which is measured exactly.
import { borrowUtf8 } from '@rserpool/pool-engine/internal';
import { maxValueBytes } from '../values.ts';

/** As in -0.0000012345678901234567. */
const maxFloatBytes = 25;
/** As in \u001f. */
const maxUnitBytes = 6;
const plainKey = /^[ !#-[\]-~]*$/;
const escaped = /["\\\0-\x1f]/;
const surrogatePair = /[\ud800-\udbff]/g;

export function integerBytes(integer: number): number {
  let sizeBytes = integer < 0 ? 2 : 1;
  for (let limit = 10, rest = Math.abs(integer); rest >= limit; limit *= 10) sizeBytes++;
  return sizeBytes;
}

/** With its quotes. */
export function keyBytesOf(key: string): number {
  return plainKey.test(key) ? key.length + '""'.length : borrowUtf8(JSON.stringify(key)).length;
}

/** @param pathBytes of the note's path, without its brackets */
export function noteBytes(type: string, pathBytes: number): number {
  return '["",[]],'.length + type.length + pathBytes;
}

/** The parts of a JSON form that take long to measure. */
interface Unmeasured {
  /** All strings in a row. */
  readonly text: string;
  /** Its size in UTF-8. */
  readonly textBytes: number;
  readonly floats: readonly number[];
}

/** Measures only as exactly as it must. @param otherBytes an upper bound for the rest of the JSON form */
export function fitsAsJson(otherBytes: number, { text, textBytes, floats }: Unmeasured): boolean {
  const roomBytes = maxValueBytes - otherBytes;
  const mostFloatBytes = maxFloatBytes * floats.length;
  if (maxUnitBytes * text.length + mostFloatBytes <= roomBytes) return true;
  const stringBytes = textBytes + escapeBytes(text, textBytes);
  if (stringBytes + mostFloatBytes <= roomBytes) return true;
  return stringBytes + floats.reduce((sum, float) => sum + String(float).length, 0) <= roomBytes;
}

function escapeBytes(text: string, textBytes: number): number {
  const addedBytes = escaped.test(text) ? JSON.stringify(text).length - text.length - '""'.length : 0;
  // The halves of a pair may belong to two strings, and JSON then escapes both.
  const pairs = textBytes === text.length ? 0 : (text.match(surrogatePair)?.length ?? 0);
  return addedBytes + pairs * (2 * maxUnitBytes - 4);
}
