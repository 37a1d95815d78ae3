// Sends a value as a server would, once packed and once as JSON.
import assert from 'node:assert/strict';
import { inspect, types } from 'node:util';
import { pack } from '../../src/packed/pack.ts';
import { unpack } from '../../src/packed/unpack.ts';
import { decodeText, encodeValue } from '../../src/values.ts';

export function tryToPack(value: object): Uint8Array | undefined {
  return pack(value, { types })?.data;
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
export type Setting = (events: string[]) => () => void;
const unchanged: Setting = () => () => undefined;

export interface Case {
  /** Makes the result. Code of the program that runs later reports that in `events`. */
  readonly make: (events: string[]) => object;
  readonly server?: Setting;
  readonly client?: Setting;
}

function within<Result>(setting: Setting, events: string[], work: () => Result): Result {
  const undo = setting(events);
  try {
    return work();
  } finally {
    undo();
  }
}

function send({ make, server = unchanged, client = unchanged }: Case, packs: boolean) {
  const events: string[] = [];
  const value = make(events);
  try {
    const sent = within(
      server,
      events,
      () => (packs ? tryToPack(value) : undefined) ?? (encodeValue(value, 'result') as string),
    );
    const received = within(client, events, () =>
      typeof sent === 'string' ? decodeText(sent) : unpack(sent),
    );
    return { isPacked: typeof sent !== 'string', outcome: { value: describe(received), events } };
  } catch (thrown) {
    const { name, message, code } = thrown as Error & { code?: string };
    return { isPacked: false, outcome: { name, message, code, events } };
  }
}

/** Asserts that the client gets the same from both forms, and that the same code of the program runs. @returns whether it was packed */
export function assertSame(sample: Case): boolean {
  const { isPacked, outcome } = send(sample, true);
  assert.deepEqual(outcome, send(sample, false).outcome);
  return isPacked;
}
