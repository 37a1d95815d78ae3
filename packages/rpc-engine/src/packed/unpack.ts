// Reads a packed result, which comes from the network. Each value takes at least one byte, so time and memory are linear in the message. A
// message is also rejected if no JSON of its value could fit into one, as when it repeats a shape with long keys.
import { decodeUtf8 } from '@rserpool/pool-engine/internal';
import { addMember, define } from '../value-notes.ts';
import { maxValueBytes } from '../values.ts';
import * as format from './format.ts';
import { StringReader } from './string-reader.ts';

/** @throws RangeError if it is malformed */
export function unpack(data: Uint8Array): unknown {
  return new Unpacker(data).unpack();
}

function malformed(reason: string): RangeError {
  return new RangeError(`malformed packed result: ${reason}`);
}

interface Shape {
  readonly keys: readonly string[];
  /** A lower bound for the JSON of a record, without its values and its first byte. */
  readonly jsonBytes: number;
  /** Whether plain assignments create its properties. */
  readonly isAssignable: boolean;
  /** Only kept alive; see {@link modelOf}. */
  readonly model: object | undefined;
}

/** An assignment would run an inherited setter such as that of `__proto__`, fail on a frozen prototype, or take much memory for an index. */
function isAssignable(key: string): boolean {
  return !format.beginsWithDigit(key) && !(key in Object.prototype);
}

type RecordConstructor = new () => Record<string, unknown>;

/**
 * By the number of keys. In V8, `{}` has room for four properties, and keeps more in a second allocation. The objects of a constructor get
 * the room that they need, as those of JSON.parse do. They are plain objects, since their prototype is Object.prototype.
 */
const recordConstructors = Array.from({ length: 17 }, () => {
  // Node prints this function's name for an object whose prototype was removed.
  const named: Record<'Object', () => void> = {
    Object: function (): void {
      // its caller adds the properties
    },
  };
  named.Object.prototype = Object.prototype;
  return named.Object as unknown as RecordConstructor;
});

const maxKeysWithoutModel = 16;

/** V8 turns a record that gets many keys by assignment into a hash table, unless it already knows an object with those keys. */
function modelOf(keys: readonly string[]): object | undefined {
  if (keys.length <= maxKeysWithoutModel) return undefined;
  const model = {};
  for (const key of keys) define(model, key, null);
  return model;
}

const isNumber = (item: unknown): item is number => typeof item === 'number';

/**
 * V8 keeps floats in 8 bytes instead of 24 only if the code that fills their array has never stored anything but numbers.
 * @returns a copy of an array of numbers that has a float, or else the array itself
 */
function withUnboxedFloats(items: unknown[]): unknown[] {
  if (!items.every(isNumber) || items.every((number) => (number | 0) === number)) return items;
  const floats = new Array<number>(items.length);
  for (let index = 0; index < items.length; index++) {
    if (index in floats) return items; // a prototype has this index
    floats[index] = items[index] ?? 0;
  }
  return floats;
}

/** A date's text, and the shortest note. */
const minDateBytes = '"0000-00-00T00:00:00.000Z"["date",[""]]'.length;

class Unpacker {
  readonly #view: DataView;
  readonly #strings: StringReader;
  readonly #shapes: Shape[] = [];
  /** Where the structure ends. */
  readonly #end: number;
  #at = format.offsetBytes;
  #depth = 0;
  /** Items that arrays may still announce. Their memory is taken before they are read. */
  #itemsLeft: number;
  /** Each array pays for the first byte of its items. Strings are left out, since they cannot be repeated. */
  #jsonBytesLeft = maxValueBytes;

  constructor(data: Uint8Array) {
    if (data.length < format.offsetBytes) throw malformed('it is cut off');
    this.#view = new DataView(data.buffer, data.byteOffset, data.length);
    this.#end = this.#view.getUint32(0, true);
    if (this.#end > data.length) throw malformed('its text begins beyond its end');
    const text = decodeUtf8(data, this.#end);
    if (text === '' && this.#end < data.length) throw malformed('its text is not UTF-8');
    this.#strings = new StringReader(text);
    this.#itemsLeft = this.#end;
  }

  unpack(): unknown {
    const value = this.#value();
    if (this.#at !== this.#end || this.#strings.unitsLeft > 0)
      throw malformed('it continues after its value');
    return value;
  }

  #value(): unknown {
    const tag = this.#byte();
    if (tag >= format.firstShortStringTag) return this.#string(tag - format.firstShortStringTag);
    if (tag >= format.firstSmallIntegerTag) return tag - format.firstSmallIntegerTag;
    switch (tag) {
      case format.recordTag:
      case format.newShapeTag:
        return this.#record(tag);
      case format.integerTag:
        return this.#view.getInt32(this.#skip(4), true);
      case format.arrayTag:
        return this.#array();
      case format.floatTag:
        return this.#float();
      case format.dateTag:
        return this.#date();
      case format.nullTag:
        return null;
      case format.falseTag:
        return false;
      case format.trueTag:
        return true;
      case format.stringTag:
        return this.#string(this.#count());
      case format.undefinedTag:
        return undefined;
      case format.bareTag:
        this.#spend('["bare",[""]]'.length);
        return Object.setPrototypeOf(this.#record(this.#byte()), null);
      default:
        throw malformed(`the tag ${tag} is unknown`);
    }
  }

  #string(length: number): string {
    if (length > this.#strings.unitsLeft) throw malformed('its text is cut off');
    return this.#strings.read(length);
  }

  /** A typed array would show the bits of a NaN, which JSON does not carry. */
  #float(): number {
    const float = this.#view.getFloat64(this.#skip(8), true);
    return Number.isNaN(float) ? NaN : float;
  }

  #date(): object {
    const timeMs = this.#float();
    if (!Number.isInteger(timeMs) || !format.isPackableTime(timeMs))
      throw malformed('a date is out of range');
    this.#spend(minDateBytes);
    return new globalThis.Date(timeMs); // a value, not the clock
  }

  #array(): unknown[] {
    const length = this.#count();
    this.#itemsLeft -= length;
    if (this.#itemsLeft < 0) throw malformed('an array is longer than the message');
    this.#enter(Math.max(length * '0,'.length, ']'.length));
    const items = new Array<unknown>(length);
    for (let index = 0; index < length; index++) {
      const item = this.#value();
      // A prototype may have a setter for an index too.
      if (index in items) define(items, String(index), item);
      else items[index] = item;
    }
    this.#depth--;
    return withUnboxedFloats(items);
  }

  #record(tag: number): object {
    const shape = tag === format.newShapeTag ? this.#newShape() : this.#knownShape(tag);
    this.#enter(shape.jsonBytes);
    const Sized = recordConstructors[shape.keys.length];
    const record: Record<string, unknown> = Sized === undefined ? {} : new Sized();
    if (shape.isAssignable) for (const key of shape.keys) record[key] = this.#value();
    else for (const key of shape.keys) addMember(record, key, this.#value());
    this.#depth--;
    return record;
  }

  #knownShape(tag: number): Shape {
    if (tag !== format.recordTag) throw malformed('a record is missing');
    const id = this.#count();
    const shape = id < this.#shapes.length ? this.#shapes[id] : undefined;
    if (shape === undefined) throw malformed(`the shape ${id} is unknown`);
    return shape;
  }

  #newShape(): Shape {
    const count = this.#count();
    if (count > format.maxKeysOfShape) throw malformed(`a shape has more than ${format.maxKeysOfShape} keys`);
    if (this.#shapes.length === format.maxShapes)
      throw malformed(`it has more than ${format.maxShapes} shapes`);
    const keys: string[] = [];
    let jsonBytes = '}'.length;
    while (keys.length < count) {
      const key = this.#string(this.#count());
      keys.push(key);
      jsonBytes += key.length + '"":'.length;
    }
    const assignable = keys.every(isAssignable);
    const shape = {
      keys,
      jsonBytes,
      isAssignable: assignable,
      model: assignable ? modelOf(keys) : undefined,
    };
    this.#shapes.push(shape);
    return shape;
  }

  /** Begins an array or a record. */
  #enter(jsonBytes: number): void {
    if (++this.#depth > format.maxPackedDepth)
      throw malformed(`it is nested more than ${format.maxPackedDepth} deep`);
    this.#spend(jsonBytes);
  }

  #spend(jsonBytes: number): void {
    this.#jsonBytesLeft -= jsonBytes;
    if (this.#jsonBytesLeft < 0) throw malformed(`its JSON would exceed ${maxValueBytes} bytes`);
  }

  #byte(): number {
    return this.#view.getUint8(this.#skip(1));
  }

  /** In LEB128, with four bytes at most. */
  #count(): number {
    for (let count = 0, shift = 0; shift < 28; shift += 7) {
      const byte = this.#byte();
      count |= (byte & 127) << shift;
      if (byte < 128) return count;
    }
    throw malformed('a count is too large');
  }

  /** @returns where the skipped bytes begin */
  #skip(sizeBytes: number): number {
    const start = this.#at;
    this.#at = start + sizeBytes;
    if (this.#at > this.#end) throw malformed('it is cut off');
    return start;
  }
}
