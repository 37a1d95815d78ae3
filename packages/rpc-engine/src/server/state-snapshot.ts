import { addedPropertyOf } from '../array-properties.ts';
import { lazyTextOf } from '../lazy-fields.ts';
import { tagOf } from '../value-notes.ts';

type Members = Readonly<Record<string, unknown>>;

const builtInTags = new Set(['Map', 'Set', 'ArrayBuffer', 'Uint8Array']);

interface CopiedArray {
  readonly items: readonly unknown[];
  readonly copy: readonly unknown[];
}

interface CopiedDate {
  readonly date: Date;
  readonly timeMs: number;
}

/** A Map, a Set or bytes, and what `contentOf` has returned for it. */
interface BuiltIn {
  readonly value: object;
  readonly content: ArrayLike<unknown>;
}

/**
 * Tells whether anything has written to some fields of a state, in a small fraction of the time that encoding them takes. It has a shallow
 * copy of each object in them, and compares members by identity. Proxies would tell that sooner, but a handler would notice them, as in
 * `structuredClone`.
 *
 * It overlooks a new symbol key or hidden property, which would take longer to find than all else. No state can keep those, so the commit fails.
 */
export class StateSnapshot {
  readonly #state: object;
  readonly #allNames: readonly string[];
  /** The text of a field that is lazy, or else its value. */
  readonly #fields = new Map<string, { readonly lazyText: string | undefined; readonly value: unknown }>();
  readonly #records: Members[] = [];
  /** For each record: its constructor, which is quicker to read than its prototype, then its keys and values in turn, and `undefined`. */
  readonly #members: unknown[] = [];
  readonly #arrays: CopiedArray[] = [];
  readonly #dates: CopiedDate[] = [];
  readonly #builtIns: BuiltIn[] = [];

  /** @param names of fields that have just been encoded, so they hold plain data without cycles */
  constructor(state: object, names: Iterable<string>) {
    this.#state = state;
    this.#allNames = Object.keys(state);
    for (const name of names) {
      const lazyText = lazyTextOf(state, name);
      const value: unknown = lazyText === undefined ? Reflect.get(state, name) : undefined;
      this.#fields.set(name, { lazyText, value });
      this.#add(value);
    }
  }

  /** False also if a field has been added, or an object has been replaced by an equal one. */
  get isCurrent(): boolean {
    return (
      this.#hasSameFields() &&
      this.#arrays.every(isSameArray) &&
      this.#hasSameRecords() &&
      this.#dates.every(isSameDate) &&
      this.#builtIns.every(({ value, content }) => hasSameItems(contentOf(value), content))
    );
  }

  #add(value: unknown): void {
    if (typeof value !== 'object' || value === null) return;
    if (Array.isArray(value)) return this.#addArray(value);
    const tag = Object.getPrototypeOf(value) === Object.prototype ? 'Object' : tagOf(value);
    if (tag === 'Date') this.#dates.push({ date: value as Date, timeMs: (value as Date).getTime() });
    else if (builtInTags.has(tag)) this.#addBuiltIn(value);
    else this.#addRecord(value as Members);
  }

  #addArray(items: readonly unknown[]): void {
    this.#arrays.push({ items, copy: items.slice() });
    for (const item of items) this.#add(item);
  }

  #addRecord(record: Members): void {
    this.#records.push(record);
    this.#members.push(record.constructor);
    for (const key in record) this.#members.push(key, record[key]);
    this.#members.push(undefined);
    for (const key in record) this.#add(record[key]);
  }

  #addBuiltIn(value: object): void {
    const content = contentOf(value).slice();
    this.#builtIns.push({ value, content });
    if (Array.isArray(content)) for (const member of content) this.#add(member);
  }

  #hasSameFields(): boolean {
    const state = this.#state;
    if (!hasSameItems(Object.keys(state), this.#allNames)) return false;
    for (const [name, { lazyText, value }] of this.#fields) {
      if (lazyTextOf(state, name) !== lazyText) return false;
      if (lazyText === undefined && !Object.is(Reflect.get(state, name), value)) return false;
    }
    return true;
  }

  #hasSameRecords(): boolean {
    const members = this.#members;
    let at = 0;
    for (const record of this.#records) {
      if (!Object.is(members[at++], record.constructor)) return false;
      for (const key in record)
        if (members[at++] !== key || !Object.is(members[at++], record[key])) return false;
      if (members[at++] !== undefined) return false;
    }
    return true;
  }
}

function contentOf(value: object): unknown[] | Uint8Array {
  switch (tagOf(value)) {
    case 'Set':
      return [...(value as ReadonlySet<unknown>)];
    case 'Map': {
      const map = value as ReadonlyMap<unknown, unknown>;
      return [...map.keys(), ...map.values()];
    }
    case 'ArrayBuffer':
      return new Uint8Array(value as ArrayBuffer);
    default: {
      const { buffer, byteOffset, length } = value as Uint8Array;
      return new Uint8Array(buffer, byteOffset, length); // the `slice` of a Buffer would make no copy
    }
  }
}

/** An added property, as when an array is used as a dictionary, makes the state fail. So it counts as a change. */
function isSameArray({ items, copy }: CopiedArray): boolean {
  if (!hasSameItems(items, copy) || addedPropertyOf(items) !== undefined) return false;
  if (!copy.includes(undefined)) return true;
  for (let index = 0; index < copy.length; index++) if (index in items !== index in copy) return false;
  return true;
}

function isSameDate({ date, timeMs }: CopiedDate): boolean {
  return Object.is(date.getTime(), timeMs) && Object.keys(date).length === 0;
}

function hasSameItems(items: ArrayLike<unknown>, copy: ArrayLike<unknown>): boolean {
  if (items.length !== copy.length) return false;
  for (let index = 0; index < items.length; index++) if (!Object.is(items[index], copy[index])) return false;
  return true;
}
