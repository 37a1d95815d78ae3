// A value travels as JSON. Notes beside it say what JSON has lost, so most values have no notes.
import { TransportError } from '@rserpool/pool-engine';
import { addedPropertyOf } from './array-properties.ts';
import { dateJson } from './date-json.ts';
import { lazyTextOf } from './lazy-fields.ts';
import { copyRecord, isBuffer, tagOf, toBase64 } from './value-notes.ts';
import type { Note, NoteType, Path } from './value-notes.ts';

/** Size of an input, a result or an item. With its head it fits into a message of 1 MiB, the most that a transport carries. */
export const maxValueBytes = 1_048_576 - 4_096;

/** Deeper values could overflow the stack of whoever reads them. */
export const maxDepth = 1_000;

/**
 * The writer stops once the JSON is longer than this. It is well above every limit of a value or a state, also of the largest
 * binary value in base64. So it only bounds the work, and the exact size still decides which values are too large.
 */
export const maxJsonLength = 1_500_000;

/** Where an object was met first. */
interface Place {
  readonly parent: Place | undefined;
  readonly key: string | number;
  readonly depth: number;
  /** What stands for it in the JSON; undefined while its members are visited. */
  json: unknown;
  /** A lower bound for the length of that JSON, which is repeated wherever the object occurs. */
  length: number;
}

/**
 * Turns values into what `JSON.stringify` keeps whole, and notes. It finds objects that occur twice, also in different values. It rejects
 * instances of classes and objects with `toJSON`, which would arrive as something else than their type says.
 */
export class ValueWriter {
  readonly #name: string;
  readonly #isState: boolean;
  /** The first object, and the others. Most inputs are a single one, and a Map takes longer to make than they do. */
  #top: { readonly value: object; readonly place: Place } | undefined;
  #places: Map<object, Place> | undefined;
  #notes: Note[] = [];
  /** A lower bound for the characters in the paths of all notes. */
  #pathsLength = 0;
  /** A lower bound for the JSON of all values so far. Shared objects count at each occurrence, as JSON writes them. */
  #jsonLength = 0;

  /**
   * @param name of the whole, for errors
   * @param isState also refuse getters and hidden properties. An argument is a copy, but a state must not notice that it is one.
   */
  constructor(name: string, isState: boolean) {
    this.#name = name;
    this.#isState = isState;
  }

  /**
   * @param field the first step of all paths
   * @throws TransportError invalid-argument, with the path of what cannot travel; message-size
   */
  write(field: string, value: unknown): { readonly json: string; readonly notes: readonly Note[] } {
    this.#notes = [];
    this.#pathsLength = 0;
    return { json: JSON.stringify(this.#visit(value, undefined, field)), notes: this.#notes };
  }

  /** @returns the value itself if it is plain */
  #visit(value: unknown, parent: Place | undefined, key: string | number): unknown {
    switch (typeof value) {
      case 'string':
      case 'boolean':
        return this.#counted(value);
      case 'number':
        if (Object.is(value, -0)) return this.#note('-0', { parent, key }, 0);
        return Number.isFinite(value) ? value : this.#note('number', { parent, key }, String(value));
      case 'bigint':
        return this.#note('bigint', { parent, key }, this.#counted(value.toString(16)));
      case 'undefined':
        return this.#note('undefined', { parent, key }, null);
      case 'object':
        if (value === null) return null;
        if (!this.#isState && needsToJson(value)) throw this.#refusalOfToJson(value, { parent, key });
        return this.#visitOnce(value, parent, key);
      default:
        throw this.#refusal({ parent, key }, `a ${typeof value}`);
    }
  }

  #refusalOfToJson(value: object, step: Step): TransportError {
    const what = classOf(value) === 'Object' ? "an object with 'toJSON'" : `an instance of ${classOf(value)}`;
    return this.#refusal(step, what, remedyForToJson);
  }

  #visitOnce(value: object, parent: Place | undefined, key: string | number): unknown {
    const place: Place = { parent, key, depth: (parent?.depth ?? 0) + 1, json: undefined, length: 0 };
    if (place.depth > maxDepth) throw this.#refusal(place, `nested more than ${maxDepth} deep`);
    const first = this.#top?.value === value ? this.#top.place : this.#places?.get(value);
    if (first === undefined) {
      if (this.#top === undefined) this.#top = { value, place };
      else (this.#places ??= new Map()).set(value, place);
      const lengthBefore = this.#jsonLength;
      place.json = this.#visitObject(value, place);
      place.length = this.#jsonLength - lengthBefore;
      return place.json;
    }
    if (first.json === undefined) throw this.#refusal(place, 'a circular reference');
    this.#count(first.length);
    return this.#note('same', place, first.json, pathOf(first));
  }

  #visitObject(value: object, place: Place): unknown {
    if (Array.isArray(value)) {
      if (value.constructor !== Array) this.#checkClass(value, place, 'Array');
      this.#count('0,'.length * value.length); // before the check lists its keys
      this.#checkBuiltIn(value, place, 'Array');
      return this.#visitArray(value, place);
    }
    const prototype = prototypeOf(value);
    if (prototype === Object.prototype) return this.#visitRecord(value, place);
    if (prototype === null) return this.#note('bare', place, this.#visitRecord(value, place));
    if (isBuffer(value)) return this.#note('buffer', place, this.#base64Of(value));
    // By tag, since test runners such as Jest have classes of their own for all of these.
    const tag = tagOf(value);
    if (tag === 'Object' && !hasBehaviour(prototype)) {
      this.#checkClass(value, place, 'Object');
      return this.#visitRecord(value, place);
    }
    if (tag === 'Uint8Array') return this.#note('bytes', place, this.#base64Of(value as Uint8Array));
    if (tag === 'ArrayBuffer')
      return this.#note('array-buffer', place, this.#base64Of(new Uint8Array(value as ArrayBuffer)));
    if (tag !== 'Map' && tag !== 'Set' && tag !== 'Date') {
      const remedy = remedyFor(value, tag) ?? remedyForInstance(value);
      throw this.#refusal(place, `an instance of ${classOf(value)}`, remedy);
    }
    this.#checkBuiltIn(value, place, tag);
    if (tag === 'Date') return this.#note('date', place, this.#counted(dateJson(value as Date)));
    if ((value as ReadonlySet<unknown>).size > maxJsonLength) throw new OversizedValue(this.#name); // before it is copied
    const members = this.#visitArray([...(value as Iterable<unknown>)], place);
    return this.#note(tag === 'Map' ? 'map' : 'set', place, members);
  }

  #counted(json: unknown): unknown {
    if (typeof json === 'string') this.#count(json.length);
    return json;
  }

  #base64Of(bytes: Uint8Array): string {
    this.#count(Math.ceil((4 * bytes.length) / 3));
    return toBase64(bytes);
  }

  /** @throws TransportError message-size */
  #count(length: number): void {
    this.#jsonLength += length;
    if (this.#jsonLength > maxJsonLength) throw new OversizedValue(this.#name);
  }

  /** Compares names, since a plain value may come from another realm. */
  #checkClass(value: object, step: Step, plainClass: 'Object' | 'Array'): void {
    if (classOf(value) !== plainClass)
      throw this.#refusal(step, `an instance of ${classOf(value)}`, remedyForInstance(value));
  }

  /** What a subclass or an assignment has added to a collection would not arrive. */
  #checkBuiltIn(value: object, place: Place, name: string): void {
    if (!isBuiltIn(value, name)) throw this.#refusal(place, `an instance of ${classOf(value)}`);
    const key = Array.isArray(value) ? addedPropertyOf(value) : Object.keys(value).at(-1);
    if (key !== undefined) throw this.#refusal({ parent: place, key }, `a property added to ${name}`);
  }

  #visitArray(items: readonly unknown[], place: Place): unknown {
    let copy: unknown[] | undefined;
    for (let key = 0; key < items.length; key++) {
      const item = items[key];
      if (typeof item === 'string') this.#count(item.length);
      if (isPlainLeaf(item)) continue;
      const isHole = item === undefined && !(key in items);
      const json = isHole ? this.#note('hole', { parent: place, key }, null) : this.#visit(item, place, key);
      if (json !== item && item !== undefined) (copy ??= items.slice())[key] = json;
    }
    return copy ?? items;
  }

  #visitRecord(record: object, place: Place): unknown {
    const hidden = this.#isState ? hiddenKeyOf(record) : enumerableSymbolOf(record);
    if (hidden !== undefined) throw this.#refusal({ parent: place, key: String(hidden) }, hiddenProperty);
    let copy: Record<string, unknown> | undefined;
    let hasUndefined = false;
    // In this form of a loop, V8 reads the members without looking up their names.
    for (const key in record) {
      if (!Object.prototype.hasOwnProperty.call(record, key)) continue;
      const member = (record as Readonly<Record<string, unknown>>)[key];
      if (member !== undefined)
        this.#count(key.length + '"":0,'.length + (typeof member === 'string' ? member.length : 0));
      if (isPlainLeaf(member)) continue;
      hasUndefined ||= member === undefined;
      const json = member === undefined ? undefined : this.#visit(member, place, key);
      if (json !== member) (copy ??= copyRecord(record))[key] = json;
    }
    return hasUndefined ? this.#note('keys', place, copy ?? record, Object.keys(record)) : (copy ?? record);
  }

  #note(type: NoteType, step: Step, json: unknown, more?: Path): unknown {
    const path = pathOf(step);
    this.#pathsLength += lengthOf(path) + (type === 'same' ? lengthOf(more) : 0);
    if (this.#notes.length === maxNotes || this.#pathsLength > maxPathsLength)
      throw this.#refusal(step, 'beyond what fits into a message');
    this.#notes.push(more === undefined ? [type, path] : [type, path, more]);
    return json;
  }

  #refusal(step: Step, what: string, remedy?: string): TransportError {
    const steps = pathOf(step).slice(this.#isState ? 0 : 1, 20);
    const path = steps.map((key) => (typeof key === 'number' ? `[${key}]` : `.${key}`)).join('');
    return cannotTravel(this.#name + path, what, remedy);
  }
}

/** The writer has stopped in the middle of a value, so the size is unknown. */
export class OversizedValue extends TransportError {
  constructor(name: string) {
    super('message-size', `${name}: expected a value of ${maxValueBytes} bytes at most, got ${farTooMany}`);
  }
}

export const farTooMany = `over ${maxJsonLength} (an object or a string counts each time that it occurs)`;

type Step = Pick<Place, 'parent' | 'key'>;
const maxNotes = 100_000;
/** Each note repeats its whole path, so a small value with a long key or deep nesting can have gigabytes of notes. */
const maxPathsLength = 4 * 1_048_576;

function lengthOf(path: Path = []): number {
  let length = 0;
  for (const key of path) length += typeof key === 'string' ? key.length + '"",'.length : '0,'.length;
  return length;
}

export const hiddenProperty = 'a getter, a symbol key or a property that is not enumerable';

/** What to do about the objects that ordinary mistakes produce, by their tags. */
const remedies = new Map([
  ['Promise', "is an 'await' missing?"],
  ['Generator', "a stream needs 'async *', not only '*'"],
  ['AsyncGenerator', "use 'yield*' or 'call.stream'"],
  ...['Array Iterator', 'Map Iterator', 'Set Iterator', 'Iterator Helper'].map(
    (tag) => [tag, "it is an iterator: use '[...iterator]'"] as const,
  ),
  ['Response', "use 'await response.json()'"],
]);

function remedyFor(value: object, tag: string): string | undefined {
  return 'rows' in value && 'rowCount' in value ? "use its 'rows'" : remedies.get(tag);
}

const remedyForToJson = 'convert it yourself, for example to a string or a number';

function remedyForInstance(value: object): string {
  if (Array.isArray(value)) return "use '[...value]'";
  return needsToJson(value) ? remedyForToJson : 'copy the fields that you need into a plain object';
}

export function cannotTravel(path: string, what: string, remedy?: string): TransportError {
  const text = `${path} is ${what}, which cannot be serialised`;
  return new TransportError('invalid-argument', remedy === undefined ? text : `${text} (${remedy})`);
}

/** The first own property that a copy would not have as it is. */
export function hiddenKeyOf(record: object, except?: ReadonlySet<PropertyKey>): PropertyKey | undefined {
  for (const key of Object.getOwnPropertyNames(record)) {
    const property = Object.getOwnPropertyDescriptor(record, key);
    const isData =
      property?.enumerable === true && ('value' in property || lazyTextOf(record, key) !== undefined);
    if (!isData && except?.has(key) !== true) return key;
  }
  for (const key of Object.getOwnPropertySymbols(record)) if (except?.has(key) !== true) return key;
  return undefined;
}

function enumerableSymbolOf(record: object): symbol | undefined {
  for (const key of Object.getOwnPropertySymbols(record))
    if (Object.prototype.propertyIsEnumerable.call(record, key)) return key;
  return undefined;
}

/** Most members are one of these, and need no visit. */
function isPlainLeaf(value: unknown): boolean {
  return typeof value === 'string' || (Number.isFinite(value) && !Object.is(value, -0));
}

function pathOf(last: Step): Path {
  const path = [];
  for (let step: Step | undefined = last; step !== undefined; step = step.parent) path.push(step.key);
  return path.reverse();
}

function prototypeOf(value: object): object | null {
  return Object.getPrototypeOf(value) as object | null;
}

/** Arrays, bytes, dates and collections travel as what they are. A subclass of Date must not become a text by the `toJSON` that it inherits. */
function needsToJson(value: object): boolean {
  const { toJSON } = value as { readonly toJSON?: unknown };
  if (typeof toJSON !== 'function' || toJSON === globalThis.Date.prototype.toJSON) return false;
  const tag = tagOf(value);
  if (tag === 'Map' || tag === 'Set' || tag === 'Date') return !isBuiltIn(value, tag);
  return tag !== 'Array' && tag !== 'Uint8Array';
}

/** Not of a subclass. Fake timers replace Date by a class of another name. */
function isBuiltIn(value: object, name: string): boolean {
  const { constructor } = value;
  const isUsual = name === 'Array' && constructor === Array;
  return isUsual || constructor === globalThis.Date || classOf(value) === name;
}

/** An instance of a class that has only fields, such as a row of a database, loses nothing but its class. */
function hasBehaviour(prototype: object | null): boolean {
  if (prototype === null || Object.hasOwn(prototype, 'isPrototypeOf')) return false;
  return (
    Reflect.ownKeys(prototype).some((key) => key !== 'constructor') || hasBehaviour(prototypeOf(prototype))
  );
}

function classOf(value: object): string {
  const { constructor }: { constructor: unknown } = value;
  return typeof constructor === 'function' && constructor.name !== '' ? constructor.name : tagOf(value);
}
