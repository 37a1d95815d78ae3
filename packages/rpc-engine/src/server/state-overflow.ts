// A state that outgrows its limit: what the caller and the log are told, and how the session gets out of it.
import type { Host } from '@rserpool/pool-engine';
import { encodeUtf8 } from '@rserpool/pool-engine/internal';
import { callFailures } from '../call-failures.ts';
import type { CallFailure } from '../call-failures.ts';
import type { Fields } from '../state-fields.ts';
import { maxValueBytes } from '../values.ts';

/** The `data` of the error. It has no values of fields. */
export interface Overflow {
  /** Undefined if the encoder has stopped before the end of the state. */
  readonly sizeBytes: number | undefined;
  readonly maxStateBytes: number;
  readonly largestField: string;
}

export interface OverflowFailure extends CallFailure {
  readonly data: Overflow;
}

/** The fields that a shortening cuts must hold at least this share of the state. */
const minShortenedShare = 0.1;

/** @param sizeText stands for a size that is unknown */
export function stateTooLarge(overflow: Overflow, sizeText = String(overflow.sizeBytes)): OverflowFailure {
  const { maxStateBytes, largestField } = overflow;
  const otherRemedy = maxStateBytes < maxValueBytes ? "raise 'maxStateBytes'" : 'keep the data in a database';
  const message = `expected a state of ${maxStateBytes} bytes at most, got ${sizeText}, so the state is unchanged. Its largest field is '${largestField}'. Call a method that shortens the state, or ${otherRemedy}.`;
  return { code: callFailures.stateTooLarge, message, data: overflow };
}

export function isOverflow(failure: CallFailure | undefined): failure is OverflowFailure {
  return failure?.code === callFailures.stateTooLarge && 'largestField' in Object(failure.data);
}

export function largestFieldOf(fields: Fields): string {
  let largest = { name: '', sizeBytes: -1 };
  for (const [name, text] of fields) {
    const sizeBytes = encodeUtf8(text).length;
    if (sizeBytes > largest.sizeBytes) largest = { name, sizeBytes };
  }
  return largest.name;
}

/**
 * Whether a change makes room in the state. A small field that happens to get shorter does not: if an item left the cart of a checkout
 * that has overflowed, its replay would ship less than it has charged for.
 */
export function isShortening(before: Fields, after: Fields): boolean {
  let lengthOfCutFields = 0;
  for (const [name, text] of before)
    if ((after.get(name)?.length ?? 0) < text.length) lengthOfCutFields += text.length;
  const length = lengthOf(before);
  return lengthOf(after) < length && lengthOfCutFields >= minShortenedShare * length;
}

export function lengthOf(fields: Fields): number {
  let length = 0;
  for (const text of fields.values()) length += text.length;
  return length;
}

/** Logs the overflow. @returns the failure for the caller */
export function reportOverflow(
  host: Host,
  method: string,
  failure: OverflowFailure,
  hasSteps: boolean,
): CallFailure {
  host.log('error', 'state too large', { text: failure.message, method, ...failure.data });
  if (!hasSteps) return failure;
  const advice =
    "The call's steps have run. Repeat it after the shortening to keep its outcome without running them again, or abandon it.";
  return { ...failure, message: `${failure.message} ${advice}` };
}
