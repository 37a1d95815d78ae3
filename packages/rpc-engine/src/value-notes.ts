// What JSON loses of a value, and how it is put back (docs/reference/formats/calls.md).

// Every JavaScript runtime has these, but the type libraries allowed in this package do not.
declare function btoa(binary: string): string;
declare function atob(base64: string): string;

interface BufferClass {
  isBuffer(value: unknown): boolean;
  from(data: Uint8Array): Uint8Array & { toString(encoding: 'base64'): string };
  from(memory: ArrayBufferLike): Uint8Array;
  from(text: string, encoding: 'base64'): Uint8Array;
}
/** Node's; browsers have none. */
const { Buffer } = globalThis as { readonly Buffer?: BufferClass };

/** Names and indexes that lead to a place in the JSON. */
export type Path = readonly (string | number)[];
export type Note = readonly [type: NoteType, path: Path, more?: Path];
export type NoteType = keyof typeof leaves | 'hole' | 'keys' | 'bare' | 'same' | 'map' | 'set';

/** Values without members, from what stands for them in the JSON. */
const leaves = {
  undefined: () => undefined,
  '-0': () => -0,
  number: (text) => Number(text),
  // Hexadecimal, since the time to read decimal digits grows faster than their number.
  bigint: (text) => (text.startsWith('-') ? -BigInt(`0x${text.slice(1)}`) : BigInt(`0x${text}`)),
  date: (text) => new globalThis.Date(text), // a value, not the clock
  bytes: (text) => fromBase64(text),
  buffer: (text) => toBuffer(fromBase64(text)),
  'array-buffer': (text) => fromBase64(text).buffer,
} satisfies Record<string, (text: string) => unknown>;

/** Without these notes a value is nearly the same. Idempotency keys leave them out, so this list must not change. */
export const optionalNotes: ReadonlySet<NoteType> = new Set([
  'undefined',
  '-0',
  'hole',
  'keys',
  'bare',
  'same',
]);

type Holder = Record<string | number, unknown>;
interface Slot {
  readonly holder: Holder;
  readonly key: string | number;
  readonly json: unknown;
}

/**
 * Changes parsed JSON into the values that it stands for.
 * @param sizeBytes of the JSON. Notes come from peers, and must not make more work or a larger value than that.
 * @throws Error for notes that do not fit
 */
export function applyNotes(root: object, notes: readonly Note[], sizeBytes: number): void {
  let leftBytes = sizeBytes;
  // Paths lead through the JSON, so all are followed before anything changes.
  const steps = notes.map(([type, path, more = []]) => {
    const slot = slotAt(root, path);
    const first = type === 'same' ? slotAt(root, more) : undefined;
    if (first !== undefined) {
      const copy = JSON.stringify(slot.json);
      leftBytes -= copy.length;
      if (leftBytes < 0 || copy !== JSON.stringify(first.json)) throw new Error('not the same');
    }
    return { type, slot, more, first };
  });
  for (const { type, slot, more } of steps) revive(type, slot, more);
  for (const { slot, first } of steps)
    if (first !== undefined) slot.holder[slot.key] = first.holder[first.key];
  for (const { type, slot } of steps) if (type === 'map' || type === 'set') fill(slot);
}

function revive(type: NoteType, { holder, key, json }: Slot, keys: Path): void {
  if (holder[key] !== json) throw new Error('two notes for one value');
  if (!fits(type, json) || !Array.isArray(keys)) throw new Error('a note for another kind of value');
  if (type === 'hole') Reflect.deleteProperty(holder, key);
  else if (type === 'keys') for (const name of keys) moveToEnd(json as Holder, String(name));
  else if (type === 'bare') Object.setPrototypeOf(json, null);
  else if (type === 'map') holder[key] = new Map();
  else if (type === 'set') holder[key] = new Set();
  else if (type === 'same') return;
  else if (Object.hasOwn(leaves, type)) holder[key] = leaves[type](String(json));
  else throw new Error('unknown note');
}

/** Otherwise nested arrays could each become a copy of one long string, or a string a collection of its characters. */
function fits(type: NoteType, json: unknown): boolean {
  if (type === 'map' || type === 'set') return Array.isArray(json);
  return typeof json !== 'object' || json === null || !Object.hasOwn(leaves, type);
}

function fill({ holder, key, json }: Slot): void {
  const collection = holder[key];
  if (collection instanceof Set) for (const member of json as unknown[]) collection.add(member);
  if (collection instanceof Map)
    for (const [name, member] of json as [unknown, unknown][]) collection.set(name, member);
}

function moveToEnd(record: Holder, key: string): void {
  if (Array.isArray(record)) throw new Error('an array has no keys');
  const value = Object.hasOwn(record, key) ? record[key] : undefined;
  Reflect.deleteProperty(record, key);
  addMember(record, key, value);
}

/** V8 stores the integer keys of an object in a hash table once it has had a key this large. */
const sparseIndex = 2 ** 30;

/** Adds a property whose name comes from a peer. After a plain assignment, V8 takes 12 kB for `{ 1000: 0 }`. */
export function addMember(record: Record<string, unknown>, key: string, value: unknown): void {
  if (/^\d/.test(key) && !(sparseIndex in record)) {
    record[sparseIndex] = undefined;
    Reflect.deleteProperty(record, sparseIndex);
  }
  if (key in record) define(record, key, value);
  else record[key] = value;
}

/** A shallow copy that takes about as much memory as the original. */
export function copyRecord(record: object): Record<string, unknown> {
  const keys = Object.keys(record); // integer keys come first
  if (!/^\d/.test(keys[0] ?? '')) return { ...record };
  const copy = {};
  for (const key of keys) addMember(copy, key, Reflect.get(record, key));
  return copy;
}

/** Unlike an assignment, it runs no setter, such as that of `__proto__`. */
export function define(record: object, key: string, value: unknown): void {
  // Without a prototype, since a program may have added 'get' or 'set' to Object.prototype.
  const property = { __proto__: null, value, writable: true, enumerable: true, configurable: true };
  Object.defineProperty(record, key, property);
}

function slotAt(root: object, path: Path): Slot {
  let slot: Slot = { holder: {}, key: '', json: root };
  for (const key of path) {
    const holder = slot.json as Holder;
    if (!Object.prototype.propertyIsEnumerable.call(holder, key)) throw new Error('no such path');
    slot = { holder, key, json: holder[key] };
  }
  return slot;
}

export function tagOf(value: unknown): string {
  return Object.prototype.toString.call(value).slice('[object '.length, -1);
}

export function isBuffer(value: unknown): value is Uint8Array {
  return Buffer?.isBuffer(value) === true;
}

/** A copy, which is a Buffer where there are such. */
export function toBuffer(bytes: Uint8Array): Uint8Array {
  return Buffer?.from(bytes) ?? bytes.slice();
}

/** A view of the whole memory, without a copy. It is a Buffer where there are such. */
export function bufferOver(memory: ArrayBufferLike): Uint8Array {
  return Buffer?.from(memory) ?? new Uint8Array(memory);
}

export function toBase64(bytes: Uint8Array): string {
  return (
    Buffer?.from(bytes).toString('base64') ??
    btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''))
  );
}

export function fromBase64(text: string): Uint8Array {
  return new Uint8Array(Buffer?.from(text, 'base64') ?? Array.from(atob(text), (byte) => byte.charCodeAt(0)));
}
