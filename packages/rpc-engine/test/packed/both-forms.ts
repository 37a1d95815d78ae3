// Sends a value as a server would, once packed and once as JSON.
import assert from 'node:assert/strict';
import { inspect, types } from 'node:util';
import { pack } from '../../src/packed/pack.ts';
import { unpack } from '../../src/packed/unpack.ts';
import { decodeText, encodeValue } from '../../src/values.ts';

export function tryToPack(value: object): Uint8Array | undefined {
  return pack(value)?.data;
}

export function packed(value: object): Uint8Array {
  return tryToPack(value) ?? assert.fail('the value was not packed');
}

/** All that a program can learn about a received value, in order. */
export function describe(value: unknown, seen = new Map<unknown, number>()): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (seen.has(value)) return `object ${seen.get(value)}`;
  seen.set(value, seen.size);
  const prototype: unknown = Object.getPrototypeOf(value);
  const kind = [null, Object.prototype, Array.prototype, Date.prototype].indexOf(prototype as object);
  const properties = Reflect.ownKeys(value).map((key) => {
    const { value: member, ...attributes } = Object.getOwnPropertyDescriptor(value, key) as {
      value: unknown;
    };
    return [key, attributes, describe(member, seen)];
  });
  const content = types.isDate(value) ? value.getTime() : kind < 0 && inspect(value, { depth: 9 });
  const printedName = kind === 0 && inspect(value, { depth: -1 });
  return [kind, printedName, Object.isExtensible(value), content, properties];
}

/** Changes built-ins. @returns how to undo that */
export type Setting = () => () => void;
const unchanged: Setting = () => () => undefined;

export interface Case {
  readonly make: () => object;
  readonly server?: Setting;
  readonly client?: Setting;
}

function within<Result>(setting: Setting, work: () => Result): Result {
  const undo = setting();
  try {
    return work();
  } finally {
    undo();
  }
}

function send({ make, server = unchanged, client = unchanged }: Case, packs: boolean) {
  const value = make();
  try {
    const sent = within(
      server,
      () => (packs ? tryToPack(value) : undefined) ?? (encodeValue(value, 'result') as string),
    );
    const received = within(client, () => (typeof sent === 'string' ? decodeText(sent) : unpack(sent)));
    return { isPacked: typeof sent !== 'string', outcome: { value: describe(received) } };
  } catch (thrown) {
    const { name, message, code } = thrown as Error & { code?: string };
    return { isPacked: false, outcome: { name, message, code } };
  }
}

/** Asserts that the client gets the same from both forms. @returns whether it was packed */
export function assertSame(sample: Case): boolean {
  const { isPacked, outcome } = send(sample, true);
  assert.deepEqual(outcome, send(sample, false).outcome);
  return isPacked;
}
