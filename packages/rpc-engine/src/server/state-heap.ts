import { textHeapBytes } from '../json-measure.ts';
import type { Fields } from '../state-fields.ts';

/** The heap that a state takes. */
export interface StateHeap {
  /** The length of its encoded fields, and their heap. */
  readonly length: number;
  readonly textBytes: number;
  /** One object with all of its fields decoded. */
  readonly objectBytes: number;
}

/** Measured in V8 without pointer compression. The keys of a record are shared by all records of its shape; those of a dictionary are not. */
const heapBytesOf = {
  field: 96,
  record: 28,
  emptyRecord: 56,
  array: 56,
  member: 8,
  string: 24,
  dictionaryKey: 88,
};
/** Further keys are taken for those of a dictionary, and so is every second key whose value is a record. */
const keysPerRecord = 16;
/** Of a key with its quotes and separators, which a decoded record does not keep. */
const usualKeyLength = 8;

const windows = 16;
const windowLength = 32;
const [quote, comma, colon, openArray, openObject, closeObject] = [0x22, 0x2c, 0x3a, 0x5b, 0x7b, 0x7d];

/**
 * Estimates the heap of a state from evenly spread samples of its text, so each change of a large state costs the same short time.
 * `measureJson` would read all of it, and assumes the worst case, which is several times too high for a list of rows.
 */
export function stateHeapOf(fields: Fields): StateHeap {
  let length = 0;
  let characterBytes = 1;
  for (const text of fields.values()) {
    length += text.length;
    if (textHeapBytes(text) > text.length) characterBytes = 2; // the fields are slices of one cookie
  }
  const fieldBytes = heapBytesOf.field * fields.size;
  return {
    length,
    textBytes: fieldBytes + characterBytes * length,
    objectBytes: fieldBytes + Math.ceil(length * bytesPerCharacter(fields, length, characterBytes)),
  };
}

function bytesPerCharacter(fields: Fields, length: number, characterBytes: number): number {
  const gap = Math.max(0, Math.floor(length / windows) - windowLength);
  let [sampled, quotes, commas, keys, keysOfRecords, arrays, records, emptyRecords] = [
    0, 0, 0, 0, 0, 0, 0, 0,
  ];
  let at = 0;
  for (const text of fields.values()) {
    while (at < text.length) {
      const code = text.charCodeAt(at++);
      if (code === quote) quotes++;
      else if (code === comma) commas++;
      else if (code === colon && text.charCodeAt(at) === openObject) keysOfRecords++;
      else if (code === colon) keys++;
      else if (code === openArray) arrays++;
      else if (code === openObject && text.charCodeAt(at) === closeObject) emptyRecords++;
      else if (code === openObject) records++;
      // Unequal gaps keep the windows from meeting each row at the same place.
      if (++sampled % windowLength === 0) at += Math.max(0, gap - (sampled % 61));
    }
    at -= text.length;
  }
  const recordKeys = Math.min(keys, keysPerRecord * records);
  const sampleBytes =
    heapBytesOf.record * records +
    heapBytesOf.emptyRecord * emptyRecords +
    heapBytesOf.array * arrays +
    heapBytesOf.member * commas +
    heapBytesOf.string * Math.max(0, quotes / 2 - recordKeys) +
    heapBytesOf.dictionaryKey * (keys - recordKeys + keysOfRecords / 2) +
    characterBytes * Math.max(0, sampled - usualKeyLength * recordKeys);
  return sampled === 0 ? 0 : sampleBytes / sampled;
}
