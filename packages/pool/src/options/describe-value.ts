// Describes rejected values for error messages. Any of them may be a misplaced secret, or an options object that contains one.
import { inspect, types } from 'node:util';

const maxShownProperties = 4;

/** Whether a text resembles key material or a token. Options that are known to be secret must not rely on this heuristic. */
export function looksSecret(text: string): boolean {
  if (/-----BEGIN|\b(?:Bearer|Basic) \S|:\/\/[^/\s]*@|[\da-f-]{32}/i.test(text)) return true;
  const longWords = text.match(/[\w+/=-]{24,}/g) ?? [];
  return longWords.some(looksRandom);
}

/** Tells Base64 and similar encodings from long names, which have few capitals and digits. */
function looksRandom(word: string): boolean {
  const capitalsAndDigits = word.replaceAll(/[^A-Z\d]/g, '').length;
  return capitalsAndDigits > word.length / 5;
}

/** The type and size of a value, without any of its content. */
export function describeType(value: unknown): string {
  if (value === undefined) return 'nothing';
  if (value === null || typeof value === 'boolean' || Number.isNaN(value)) return inspect(value);
  if (typeof value === 'string')
    return value.trim() === '' ? inspect(value) : `a string of length ${value.length}`;
  if (typeof value !== 'object') return `a ${typeof value}`;
  if (Array.isArray(value)) return `an array of length ${value.length}`;
  if (ArrayBuffer.isView(value) || types.isAnyArrayBuffer(value))
    return `${value.byteLength} bytes (${classNameOf(value)})`;
  return classNameOf(value) === 'Object' ? 'an object' : `${classNameOf(value)} { … }`;
}

/** A text in quotes, or only its length if it resembles a secret. */
export function describeText(text: string): string {
  return looksSecret(text) ? describeType(text) : `'${text}'`;
}

/** Shows primitives that do not resemble a secret. Strings and bytes inside objects and arrays are never shown. */
export function describeValue(value: unknown): string {
  if (value === undefined || (typeof value === 'string' && looksSecret(value))) return describeType(value);
  if (typeof value === 'function') return inspect(value, { depth: -1 });
  if (typeof value !== 'object' || value === null) return inspect(value, { breakLength: Infinity });
  return classNameOf(value) === 'Object' ? describeProperties(value) : describeType(value);
}

function describeProperties(object: object): string {
  const properties = Object.entries(Object.getOwnPropertyDescriptors(object));
  if (properties.length === 0) return '{}';
  if (properties.length > maxShownProperties || properties.some(([name]) => looksSecret(name)))
    return describeType(object);
  const texts = properties.map(([name, { value }]) => `${name}: ${typeof value === 'number' ? value : '…'}`);
  return `{ ${texts.join(', ')} }`;
}

function classNameOf(object: object): string {
  const { constructor } = object as { constructor?: unknown };
  return typeof constructor === 'function' && constructor.name !== '' ? constructor.name : 'Object';
}
