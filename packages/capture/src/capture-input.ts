/**
 * Size of a packet or block of a file. No program writes larger ones, so the file must be damaged, and its rest is skipped.
 */
export const maxBlockBytes = 16 * 1024 * 1024;

/**
 * The bytes of a file or live capture, as they arrive. Readers are generators that yield undefined when they need bytes that have not
 * arrived yet.
 */
export class CaptureInput {
  #pieces: Uint8Array[] = [];
  #waitingBytes = 0;
  #offset = 0;
  #ended = false;

  /** Position of the next byte in the file. */
  get offset(): number {
    return this.#offset;
  }

  /** Adds bytes without copying them. The caller must not change them afterwards. */
  push(bytes: Uint8Array): void {
    if (bytes.length === 0) return;
    // `slice` copies a Uint8Array, but not a Buffer.
    this.#pieces.push(new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length));
    this.#waitingBytes += bytes.length;
  }

  /** Marks the end of the capture. */
  end(): void {
    this.#ended = true;
  }

  /** Returns the next bytes without consuming them. At the end of the capture, there can be fewer than requested. */
  *peek(lengthBytes: number): Generator<undefined, Uint8Array> {
    while (this.#waitingBytes < lengthBytes && !this.#ended) yield undefined;
    let [first] = this.#pieces;
    if (first === undefined) return new Uint8Array(0);
    if (first.length < lengthBytes && this.#pieces.length > 1) {
      first = join(this.#pieces, this.#waitingBytes);
      this.#pieces = [first];
    }
    return first.subarray(0, lengthBytes);
  }

  /** Returns the next bytes like {@link peek}, and consumes them. */
  *take(lengthBytes: number): Generator<undefined, Uint8Array> {
    const bytes = yield* this.peek(lengthBytes);
    const [first] = this.#pieces;
    if (first === undefined) return bytes;
    if (first.length === bytes.length) this.#pieces.shift();
    else this.#pieces[0] = first.subarray(bytes.length);
    this.#waitingBytes -= bytes.length;
    this.#offset += bytes.length;
    return bytes;
  }
}

export function join(pieces: readonly Uint8Array[], lengthBytes: number): Uint8Array {
  const joined = new Uint8Array(lengthBytes);
  let offset = 0;
  for (const piece of pieces) {
    joined.set(piece, offset);
    offset += piece.length;
  }
  return joined;
}
