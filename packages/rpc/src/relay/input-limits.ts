import { maxValueBytes } from '@rserpool/rpc-engine';
import type { JsonMeasure } from '@rserpool/rpc-engine';

/** An escape sequence takes at most six characters for one byte. */
const maxStringLength = 6 * maxValueBytes;
/** For the members around an input in the same text. */
const envelopeBytes = 64;

/**
 * Finds inputs that cannot fit into a call, before they are parsed. The exact limits apply later, when the input is encoded.
 * @returns the error message, or undefined if the input is safe to parse
 */
export function exceededInputLimit(measure: JsonMeasure, maxDepth: number): string | undefined {
  if (measure.depth > maxDepth)
    return `input is nested more than ${maxDepth} deep, which cannot be serialised`;
  if (measure.syntaxBytes > maxValueBytes + envelopeBytes) return tooLarge('too many elements for that size');
  return measure.stringLength > maxStringLength ? tooLarge('too much text for that size') : undefined;
}

function tooLarge(what: string): string {
  return `input: expected a value of ${maxValueBytes} bytes at most, got ${what}`;
}
