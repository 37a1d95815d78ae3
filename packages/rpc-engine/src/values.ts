// Inputs, results, items and fields of a state as they travel: JSON, and behind a tab the notes, if there are any.
import { TransportError } from '@rserpool/pool-engine';
import { textBytes } from '@rserpool/wire';
import { addMember, applyNotes, isBuffer, optionalNotes, tagOf, toBuffer } from './value-notes.ts';
import type { Note } from './value-notes.ts';
import { ValueWriter, maxValueBytes } from './value-writer.ts';

export { maxValueBytes };

/** In front of notes; JSON without indentation has no tab. */
export const notesMark = '\t';
/** In front of notes without which the JSON would be a wrong value. */
export const requiredMark = '\t!';

/** A value as it travels: text or bytes; undefined for `undefined`. */
export type EncodedValue = string | Uint8Array | undefined;

/**
 * Copies a value into the form in which it travels.
 * @param name of the value, for errors
 * @throws TransportError invalid-argument with the path of what cannot travel, message-size
 */
export function encodeValue(value: unknown, name = 'value'): EncodedValue {
  if (value === undefined) return undefined;
  return isBytes(value) ? copyOf(withinLimit(value, name)) : withinLimit(textOfValue(value, name), name);
}

/** Also true for a Buffer, and for a Uint8Array of another realm. */
export function isBytes(value: unknown): value is Uint8Array {
  return ArrayBuffer.isView(value) && tagOf(value) === 'Uint8Array';
}

/** @throws TransportError message-size */
export function withinLimit<Encoded extends EncodedValue>(encoded: Encoded, name: string): Encoded {
  // A character has three bytes at most, so few texts need to be measured.
  if (3 * (encoded?.length ?? 0) <= maxValueBytes) return encoded;
  const sizeBytes = bytesOf(encoded).length;
  if (sizeBytes <= maxValueBytes) return encoded;
  const text = `${name}: expected a value of ${maxValueBytes} bytes at most, got ${sizeBytes}`;
  throw new TransportError('message-size', text);
}

const minBulkBytes = 8_192;

/** Whether bytes are large enough for a message of their own, and for the faster checksum. The limit is part of the checksum's format. */
export function isBulk(bytes: Uint8Array): boolean {
  return bytes.length >= minBulkBytes;
}

function copyOf(bytes: Uint8Array): Uint8Array {
  return isBuffer(bytes) ? toBuffer(bytes) : new Uint8Array(bytes);
}

/** @throws TransportError invalid-argument, also if a getter throws; message-size */
export function encodeText(writer: ValueWriter, field: string, value: unknown): string {
  if (Number.isFinite(value) && value !== 0) return String(value); // counters are the most common fields
  try {
    const { json, notes } = writer.write(field, value);
    if (notes.length === 0) return json;
    const mark = notes.every(([type]) => optionalNotes.has(type)) ? notesMark : requiredMark;
    return json + mark + JSON.stringify(notes);
  } catch (cause) {
    throw cause instanceof TransportError ? cause : notJson(cause);
  }
}

/**
 * Copies any value into one line, also bytes and `undefined`.
 * @throws TransportError invalid-argument; message-size for a value far beyond {@link maxValueBytes}
 */
export function textOfValue(value: unknown, name: string): string {
  return encodeText(new ValueWriter(name, false), '', value);
}

/** As {@link textOfValue}, but it also rejects what the copy would lack: getters and hidden properties. */
export function exactTextOf(value: unknown): string {
  return encodeText(new ValueWriter('value', true), '', value);
}

/** @throws Error for a text that is no value */
export function decodeText(text: string): unknown {
  const json = jsonPart(text);
  if (json.length === text.length) return JSON.parse(text);
  const root = { '': JSON.parse(json) as unknown };
  applyNotes(root, notesOf(text), json.length);
  return root[''];
}

export function jsonPart(text: string): string {
  const end = text.indexOf(notesMark);
  return end < 0 ? text : text.slice(0, end);
}

export function notesOf(text: string): readonly Note[] {
  const start = text.indexOf(notesMark);
  return start < 0 ? [] : (JSON.parse(text.slice(text.indexOf('[', start))) as Note[]);
}

/** Without optional notes, which go into neither keys nor checksums. */
export function canonicalForm(value: EncodedValue): EncodedValue {
  return typeof value !== 'string' || value.includes(requiredMark) ? value : jsonPart(value);
}

/** The canonical form with the properties of each object in one order. Maps and Sets keep theirs, which is part of their value. */
export function sortedForm(value: EncodedValue): EncodedValue {
  if (typeof value !== 'string' || !value.includes(',"')) return canonicalForm(value);
  try {
    return canonicalForm(textOfValue(sorted(decodeText(value)), 'input'));
  } catch {
    return canonicalForm(value); // nested deeper than any client of ours sends
  }
}

function sorted(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map(sorted);
  if (value instanceof Set) return new Set(Array.from(value, sorted));
  if (value instanceof Map)
    return new Map(Array.from(value, ([key, member]) => [sorted(key), sorted(member)]));
  if (tagOf(value) !== 'Object') return value;
  const copy: Record<string, unknown> = {};
  for (const name of Object.keys(value).sort()) addMember(copy, name, sorted(Reflect.get(value, name)));
  return copy;
}

export function bytesOf(value: EncodedValue): Uint8Array {
  return typeof value === 'object' ? value : textBytes(value ?? '');
}

function notJson(cause: unknown): TransportError {
  const reason = cause instanceof Error ? cause.message.split('\n')[0] : 'it threw';
  return new TransportError('invalid-argument', `expected data that JSON can express: ${reason}`, { cause });
}
