import { measureJson, textHeapBytes } from '@rserpool/rpc-engine';
import { ApiError, exceededInputLimit } from '@rserpool/rpc/internal';
import { messageOf } from '@rserpool/runtime';

const stringOrNumber = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;

/** A coarse guard for the parser, with room for an envelope. The limit of calls applies when the input is encoded. */
const maxDepth = 10_000;

/** Estimates the heap for a body, its parsed value and the encoded input. @throws ApiError if it cannot fit into a call */
export function measureBody(text: string): number {
  const measure = measureJson(text);
  const exceeded = exceededInputLimit(measure, maxDepth);
  if (exceeded !== undefined) throw new ApiError(400, 'invalid-argument', exceeded, { mayBeDone: false });
  return measure.heapBytes + 2 * textHeapBytes(text);
}

/** A body as JSON, whatever its Content-Type; undefined if it is empty. @throws ApiError */
export function readJson(text: string): unknown {
  try {
    if (text.trim() === '') return undefined;
    const value: unknown = JSON.parse(text);
    // Other languages have 64-bit identifiers, which JSON.parse would round to somebody else's.
    for (const [token] of text.matchAll(stringOrNumber)) {
      if (/^-?\d+$/.test(token) && !Number.isSafeInteger(Number(token)))
        throw new Error(`${token.slice(0, 40)} would lose digits: send it as a string`);
    }
    return value;
  } catch (thrown) {
    throw new ApiError(400, 'bad-request', `expected JSON in UTF-8: ${messageOf(thrown)}`);
  }
}

/** One line of JSON, also for the values of calls that JSON.stringify would drop or refuse. */
export function jsonLine(value: unknown): string {
  return `${JSON.stringify(value ?? null, toJson)}\n`;
}

function toJson(this: Readonly<Record<string, unknown>>, key: string, converted: unknown): unknown {
  const value = this[key]; // as it was before Buffer's toJSON
  if (value instanceof Uint8Array) return Buffer.from(value).toString('base64');
  if (value instanceof ArrayBuffer) return Buffer.from(value).toString('base64');
  if (value instanceof Map || value instanceof Set) return [...value];
  const isBeyondJson = typeof value === 'bigint' || (typeof value === 'number' && !Number.isFinite(value));
  return isBeyondJson ? String(value) : converted;
}
