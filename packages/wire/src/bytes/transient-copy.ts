/** Medium-sized copies share blocks of this size. */
export const slabBytes = 8 * 1024;
/** Up to this size V8 stores an array's bytes in the array object, which costs less than a part of a slab. */
const ownBytes = 64;
/** Larger copies would waste the rest of a slab. */
const sharedBytes = 1024;

let slab = new ArrayBuffer(slabBytes);
let slabAt = 0;

/**
 * A copy of bytes that are needed for a short time, such as a message between codec and socket. Medium-sized copies
 * share slabs, because separate memory for each takes V8 a microsecond and keeps the garbage collector busy. Anyone who
 * kept such a copy would keep its whole slab of 8 KiB, so data to be stored needs an array of its own.
 */
export function transientCopy(source: Uint8Array, start: number, end: number): Uint8Array {
  const sizeBytes = end - start;
  if (!isMediumSize(sizeBytes)) return ownCopy(source, start, end);
  if (slabAt + sizeBytes > slabBytes) {
    slab = new ArrayBuffer(slabBytes);
    slabAt = 0;
  }
  const copy = new Uint8Array(slab, slabAt, sizeBytes);
  copy.set(source.subarray(start, end));
  slabAt += sizeBytes;
  return copy;
}

/** Whether a copy of this size gains from a slab. */
export function isMediumSize(sizeBytes: number): boolean {
  return sizeBytes > ownBytes && sizeBytes <= sharedBytes;
}

/** A copy with memory of its own. A few bytes are copied one by one, since `subarray` would make V8 allocate a buffer for a small source. */
export function ownCopy(source: Uint8Array, start: number, end: number): Uint8Array<ArrayBuffer> {
  const sizeBytes = end - start;
  if (sizeBytes > ownBytes) return new Uint8Array(source.subarray(start, end));
  const copy = new Uint8Array(sizeBytes);
  for (let index = 0; index < sizeBytes; index++) copy[index] = source[start + index] ?? 0;
  return copy;
}
