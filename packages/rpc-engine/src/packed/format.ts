// The packed form of a result (docs/reference/formats/calls.md). Only the caller reads it, at once, so nothing stores or hashes it.
//
//     the offset of the text (4 bytes) | the structure: a tag for each value, and numbers | the text: all keys and strings in a row, in UTF-8

export const offsetBytes = 4;

export const nullTag = 0;
export const falseTag = 1;
export const trueTag = 2;
export const undefinedTag = 3;
/** Followed by 4 bytes. */
export const integerTag = 4;
/** Followed by 8 bytes. */
export const floatTag = 5;
/** Followed by the Unix milliseconds, as a float. */
export const dateTag = 6;
/** Followed by the length, in UTF-16 units. */
export const stringTag = 7;
/** Followed by the length and the items. */
export const arrayTag = 8;
/** Followed by the number of a shape, and a value for each of its keys. */
export const recordTag = 9;
/** Followed by the number of keys, the length of each, and a value for each. Shapes are numbered in the order of these tags. */
export const newShapeTag = 10;
/** Followed by a record, which has no prototype. */
export const bareTag = 11;
/** The tags from here on stand for the integers from 0 to 127. */
export const firstSmallIntegerTag = 32;
/** The tags from here on stand for strings of 0 to 95 units. */
export const firstShortStringTag = 160;

export const maxPackedDepth = 100;
/** An object with more keys is probably a dictionary, which JSON handles faster. */
export const maxKeysOfShape = 128;
export const maxShapes = 1_024;

/** Dates are from the years 0 to 9999. Other dates have a longer JSON form. */
export function isPackableTime(timeMs: number): boolean {
  return timeMs >= -62_167_219_200_000 && timeMs < 253_402_300_800_000;
}

/** Such a key may be an array index, which V8 stores apart from an object's other properties. */
export function beginsWithDigit(key: string): boolean {
  const code = key.charCodeAt(0);
  return code >= 0x30 && code <= 0x39;
}
