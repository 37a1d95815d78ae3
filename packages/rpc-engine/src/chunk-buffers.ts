import { isBuffer } from './value-notes.ts';
import { encodeValue, isBytes } from './values.ts';
import type { EncodedValue } from './values.ts';

/**
 * Reuses the memory of large binary items or upload parts that have been sent. Each is copied, because the application may change its own
 * buffer. With new memory for each copy, V8 runs a full garbage collection every few hundred chunks in a process with a small heap, which
 * halves the rate.
 *
 * Each connection of a server, and each upload, has its own buffers. So a peer that acknowledges bytes too early can only garble its own data.
 */
export class ChunkBuffers {
  /** A full garbage collection frees them, so that an idle connection keeps none. */
  #spares: WeakRef<Uint8Array[]> | undefined;

  /** Takes back a chunk that nothing else refers to any more. */
  readonly release = (chunk: Uint8Array): void => {
    const spares = this.#spares?.deref();
    if (spares === undefined) this.#spares = new WeakRef([chunk]);
    else spares.push(chunk);
  };

  /** As `encodeValue`, but bytes go into the last spare buffer if that has their size and class. */
  encode(value: unknown, name: 'item' | 'part'): EncodedValue {
    if (!isBytes(value)) return encodeValue(value, name);
    const spare = this.#spares?.deref()?.pop();
    if (spare?.length !== value.length || isBuffer(spare) !== isBuffer(value))
      return encodeValue(value, name);
    spare.set(value);
    return spare;
  }
}
