const nothing = new Uint8Array(0);

const leastBufferBytes = 64;
const mostSpareBytes = 2 * 1024 * 1024;
/**
 * At most one unused buffer of each size, for all queues. New memory for each large frame would cost more than all else
 * in a call, since V8 answers it with full collections. Such a collection frees them, so that an idle process keeps none.
 */
const spares = new Map<number, WeakRef<Uint8Array> | undefined>();

/**
 * Bytes that arrive in arbitrary chunks and are read in pieces. A chunk that finds the queue empty is read in place.
 * Otherwise the bytes are gathered in a buffer that doubles its size. So even chunks of one byte take linear time, and
 * at most twice their size in memory.
 */
export class ByteQueue {
  /** The queue is `length` bytes of `bytes` from `start` on: of a chunk, or of the gathering buffer. */
  bytes: Uint8Array = nothing;
  start = 0;
  length = 0;
  #isGathering = false;

  /** Appends bytes. The caller must not change them before it has called `keep`. */
  push(chunk: Uint8Array): void {
    if (this.length === 0) {
      this.bytes = chunk;
      this.length = chunk.length;
      return;
    }
    const length = this.length + chunk.length;
    if (!this.#isGathering || this.start + length > this.bytes.length) this.#move(length);
    this.bytes.set(chunk, this.start + this.length);
    this.length = length;
  }

  /** Copies what is unread of the last chunk, and gives up a buffer that has become too large. */
  keep(): void {
    if (this.length === 0) return;
    if (!this.#isGathering || bufferBytesFor(this.length) < this.bytes.length) this.#move(this.length);
  }

  /** Whether this many bytes are readable at `bytes[start]`. */
  has(sizeBytes: number): boolean {
    return this.length >= sizeBytes;
  }

  /** Removes the first bytes. */
  skip(sizeBytes: number): void {
    this.start += sizeBytes;
    this.length -= sizeBytes;
    if (this.length === 0) this.#replace(nothing);
  }

  #move(neededBytes: number): void {
    const sizeBytes = bufferBytesFor(neededBytes);
    const spare = spares.get(sizeBytes)?.deref();
    if (spare !== undefined) spares.set(sizeBytes, undefined);
    const buffer = spare ?? new Uint8Array(sizeBytes);
    buffer.set(this.bytes.subarray(this.start, this.start + this.length));
    this.#replace(buffer);
  }

  #replace(buffer: Uint8Array): void {
    if (this.#isGathering && this.bytes.length <= mostSpareBytes)
      spares.set(this.bytes.length, new WeakRef(this.bytes));
    this.bytes = buffer;
    this.start = 0;
    this.#isGathering = buffer !== nothing;
  }
}

function bufferBytesFor(neededBytes: number): number {
  let sizeBytes = leastBufferBytes;
  while (sizeBytes < neededBytes) sizeBytes *= 2;
  return sizeBytes;
}
