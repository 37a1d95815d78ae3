// Checks and writes a tree of plain data in one pass. For anything else it gives up, and ValueWriter decides. So a getter may run twice.
import { allocate, borrowUtf8 } from '@rserpool/pool-engine/internal';
import { addedPropertyOf } from '../array-properties.ts';
import { maxValueBytes } from '../values.ts';
import * as format from './format.ts';
import { fitsAsJson, integerBytes, noteBytes } from './json-size.ts';
import { ShapeTree } from './shape-tree.ts';
import type { Shape } from './shape-tree.ts';

export interface Packed {
  readonly data: Uint8Array;
  /** False if JSON would probably have been as fast, as for a single record or a list of numbers. */
  readonly isWorthwhile: boolean;
}

/** Roughly the time that the packed form saves over JSON on both sides, in units of 30 ns. */
const gainOf = {
  result: -32,
  /** One that no earlier record has had after the same keys. */
  newKey: -8,
  repeatedKey: 2,
  /** The decoder needs more time and more memory than JSON.parse for objects with such keys. */
  shapeWithIndex: -Infinity,
  item: -1,
  float: 3,
  date: 50,
  /** One character beyond ASCII slows the whole text down. */
  unitOfNonAsciiText: -1 / 16,
};

/** Made once, since a stack trace would take longer than most attempts. */
const notPackable = new Error('not a tree of plain data');

/** The buffer for the structure, while no packer has it. Memory is taken only as far as it is written. */
let idleView: DataView | undefined;

/** @returns undefined unless it is a tree of plain data whose JSON form would fit into a message too */
export function pack(value: object): Packed | undefined {
  // The packer's loops would take such a key for one of each record.
  if (Object.keys(Object.prototype).length > 0) return undefined;
  // A getter can start a call whose result is packed meanwhile. That packer finds no idle buffer, and makes its own.
  const view = idleView ?? new DataView(new ArrayBuffer(maxValueBytes));
  idleView = undefined;
  try {
    return new Packer(view).pack(value);
  } catch {
    return undefined; // also at the end of the buffer, and if a getter throws
  } finally {
    idleView = view;
  }
}

/** Its methods get `pathBytes`, an upper bound for the path that a note for the value would have in the JSON form. */
class Packer {
  readonly #view: DataView;
  /** The same memory. It ignores writes beyond its end, so `pack` checks the size. */
  readonly #bytes: Uint8Array;
  /** The objects that contain no other object. Any object that occurs twice repeats one of these, and a cycle exceeds the depth. */
  readonly #leaves = new Set<object>();
  readonly #shapes = new ShapeTree();
  readonly #floats: number[] = [];
  #at = format.offsetBytes;
  #text = '';
  #depth = 0;
  #shapeCount = 0;
  /** An upper bound for the JSON form, without `#text` and `#floats`. */
  #jsonBytes = '\t![]'.length;
  #gain = gainOf.result;

  constructor(view: DataView) {
    this.#view = view;
    this.#bytes = new Uint8Array(view.buffer);
  }

  pack(value: object): Packed | undefined {
    this.#object(value, '""'.length);
    const structureBytes = this.#at;
    const text = this.#text;
    // UTF-8 has no half of a surrogate pair, and decoders drop a byte order mark.
    if (text.length > maxValueBytes || !text.isWellFormed() || text.startsWith('\ufeff')) return undefined;
    const utf8 = borrowUtf8(text);
    if (structureBytes + utf8.length > maxValueBytes) return undefined;
    if (!fitsAsJson(this.#jsonBytes, { text, textBytes: utf8.length, floats: this.#floats }))
      return undefined;
    this.#gain += this.#shapes.keyCount * gainOf.newKey;
    if (utf8.length > text.length) this.#gain += text.length * gainOf.unitOfNonAsciiText;
    this.#view.setUint32(0, structureBytes, true);
    const data = allocate(structureBytes + utf8.length);
    data.set(this.#bytes.subarray(0, structureBytes));
    data.set(utf8, structureBytes);
    return { data, isWorthwhile: this.#gain > 0 };
  }

  #value(value: unknown, pathBytes: number): void {
    if (typeof value === 'string') this.#string(value);
    else if (typeof value === 'number') this.#number(value, pathBytes);
    else if (value === null) this.#constant(format.nullTag, 'null'.length);
    else if (typeof value === 'object') this.#object(value, pathBytes);
    else if (value === true) this.#constant(format.trueTag, 'true'.length);
    else if (value === false) this.#constant(format.falseTag, 'false'.length);
    else throw notPackable;
  }

  #constant(tag: number, jsonBytes: number): void {
    this.#byte(tag);
    this.#jsonBytes += jsonBytes;
  }

  #string(text: string): void {
    const { length } = text;
    this.#text += text;
    this.#jsonBytes += '""'.length;
    if (length < 256 - format.firstShortStringTag) this.#byte(format.firstShortStringTag + length);
    else {
      this.#byte(format.stringTag);
      this.#count(length);
    }
  }

  #number(number: number, pathBytes: number): void {
    if ((number | 0) !== number || Object.is(number, -0)) {
      // JSON needs a note for these, and has all but -0 in quotes.
      if (number === 0 || !Number.isFinite(number)) this.#jsonBytes += noteBytes('"number"', pathBytes);
      this.#floats.push(number);
      this.#gain += gainOf.float;
      this.#float(format.floatTag, number);
      return;
    }
    this.#jsonBytes += integerBytes(number);
    if (number >= 0 && number < format.firstShortStringTag - format.firstSmallIntegerTag)
      this.#byte(format.firstSmallIntegerTag + number);
    else {
      this.#byte(format.integerTag);
      this.#view.setInt32(this.#at, number | 0, true);
      this.#at += 4;
    }
  }

  #object(value: object, pathBytes: number): void {
    const leavesBefore = this.#leaves.size;
    if (++this.#depth > format.maxPackedDepth || this.#jsonBytes > maxValueBytes) throw notPackable;
    if (Array.isArray(value)) this.#array(value, pathBytes);
    else {
      const prototype: unknown = Object.getPrototypeOf(value);
      if (prototype === Object.prototype) this.#record(value, pathBytes);
      else if (prototype === globalThis.Date.prototype) this.#date(value as Date, pathBytes);
      else if (prototype === null) this.#bareRecord(value, pathBytes);
      else throw notPackable;
    }
    const isLeaf = this.#leaves.size === leavesBefore;
    if (isLeaf && this.#leaves.add(value).size === leavesBefore) throw notPackable;
    this.#depth--;
  }

  #date(date: Date, pathBytes: number): void {
    const timeMs = date.getTime();
    if (!format.isPackableTime(timeMs) || Object.keys(date).length > 0) throw notPackable;
    this.#gain += gainOf.date;
    this.#jsonBytes += '"0000-00-00T00:00:00.000Z"'.length + noteBytes('date', pathBytes);
    this.#float(format.dateTag, timeMs);
  }

  #array(items: readonly unknown[], pathBytes: number): void {
    const { length } = items;
    if ((items.constructor as unknown) !== Array || 'toJSON' in items) throw notPackable;
    if (length > maxValueBytes || addedPropertyOf(items) !== undefined) throw notPackable;
    this.#byte(format.arrayTag);
    this.#count(length);
    this.#gain += length * gainOf.item;
    this.#jsonBytes += '['.length + Math.max(length, 1);
    const itemPathBytes = pathBytes + ','.length + integerBytes(length);
    for (let index = 0; index < length; index++) {
      const item = items[index];
      if (item !== undefined) this.#value(item, itemPathBytes);
      else if (index in items)
        this.#constant(format.undefinedTag, 'null'.length + noteBytes('undefined', itemPathBytes));
      else throw notPackable;
    }
  }

  #bareRecord(record: object, pathBytes: number): void {
    if ('rawJSON' in record) throw notPackable; // it may be from JSON.rawJSON
    this.#constant(format.bareTag, noteBytes('bare', pathBytes));
    this.#record(record, pathBytes);
  }

  #record(record: object, pathBytes: number): void {
    if ('toJSON' in record || Object.getOwnPropertySymbols(record).length > 0) throw notPackable;
    const { keys, keysBytes, stepBytes } = this.#shape(record);
    let index = 0;
    let hasUndefined = false;
    // In this form of a loop, V8 reads the members without looking up their names.
    for (const key in record) {
      if (key !== keys[index++]) throw notPackable; // a getter or a proxy has changed the keys
      const member = (record as Readonly<Record<string, unknown>>)[key];
      if (member !== undefined) this.#value(member, pathBytes + stepBytes);
      else {
        hasUndefined = true;
        this.#byte(format.undefinedTag);
      }
    }
    if (index !== keys.length) throw notPackable;
    this.#jsonBytes += '{'.length + Math.max(keysBytes, '}'.length);
    if (hasUndefined) this.#jsonBytes += noteBytes('keys', pathBytes) + ',[]'.length + keysBytes;
  }

  /** Writes the tag of a record, and its keys if they are new. */
  #shape(record: object): Shape {
    const shape = this.#shapes.find(record);
    if (shape === undefined) throw notPackable;
    if (shape.id >= 0) {
      this.#byte(format.recordTag);
      this.#count(shape.id);
      this.#gain += shape.keyCount * gainOf.repeatedKey;
      return shape;
    }
    const keys = Object.keys(record);
    if (keys.length !== shape.keyCount) throw notPackable; // a proxy has changed the keys
    shape.id = this.#shapeCount++;
    shape.keys = keys;
    if (shape.hasIndex) this.#gain += gainOf.shapeWithIndex;
    this.#byte(format.newShapeTag);
    this.#count(keys.length);
    for (const key of keys) {
      this.#count(key.length);
      this.#text += key;
      this.#jsonBytes -= key.length; // the text is added as a whole, but each record counts its keys
    }
    return shape;
  }

  #byte(byte: number): void {
    this.#bytes[this.#at++] = byte;
  }

  /** In LEB128. */
  #count(count: number): void {
    let rest = count;
    for (; rest >= 128; rest >>>= 7) this.#byte(rest | 128);
    this.#byte(rest);
  }

  #float(tag: number, float: number): void {
    this.#byte(tag);
    this.#view.setFloat64(this.#at, float, true);
    this.#at += 8;
  }
}
