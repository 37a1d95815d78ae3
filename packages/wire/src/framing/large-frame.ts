import { dataHeaderSizeBytes } from './frame.ts';
import type { DataFrame } from './frame.ts';

/** Fewer bytes are cheap to copy again, and must not make us reserve much. */
const minArrivedBytes = 8 * 1024;
/** A message may get this much more memory than twice what has arrived of it. So one of 64 KiB gets its memory with its first TLS record. */
const maxAdvanceBytes = 64 * 1024;

/** Node's; browsers have none. */
const { Buffer } = globalThis as { readonly Buffer?: { allocUnsafeSlow(sizeBytes: number): Uint8Array } };

/** Memory of its own that is not cleared first. Nobody sees its old content, since a frame is only delivered once it is filled. */
export function uninitialisedBytes(sizeBytes: number): Uint8Array {
  const memory = Buffer?.allocUnsafeSlow(sizeBytes).buffer;
  return memory?.byteLength === sizeBytes ? new Uint8Array(memory) : new Uint8Array(sizeBytes);
}

/** A DATA frame whose message is gathered in its final memory, so that the bytes that are still to come are copied only once. */
export class LargeFrame {
  readonly frame: DataFrame;
  #filledBytes = 0;

  /** Whether enough of an incomplete frame has arrived to reserve all its memory. */
  static isWorthwhile(arrivedBytes: number, sizeBytes: number): boolean {
    return arrivedBytes >= minArrivedBytes && sizeBytes <= 2 * arrivedBytes + maxAdvanceBytes;
  }

  /** @param frame its message has the full size, and no content yet */
  constructor(frame: DataFrame) {
    this.frame = frame;
  }

  get isComplete(): boolean {
    return this.#filledBytes === this.frame.message.data.length;
  }

  /** The bytes that have arrived, with the header. */
  get arrivedBytes(): number {
    return dataHeaderSizeBytes + this.#filledBytes;
  }

  /** @returns the rest of the chunk, which belongs to later frames */
  fill(chunk: Uint8Array): Uint8Array {
    const { data } = this.frame.message;
    const takenBytes = Math.min(chunk.length, data.length - this.#filledBytes);
    data.set(chunk.subarray(0, takenBytes), this.#filledBytes);
    this.#filledBytes += takenBytes;
    return chunk.subarray(takenBytes);
  }
}
