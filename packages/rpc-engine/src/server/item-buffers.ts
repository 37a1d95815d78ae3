import { isBuffer } from '../value-notes.ts';
import { isBytes } from '../values.ts';

/**
 * Reuses the memory of large binary items that one connection has sent. Each item is copied, because the handler may change its own buffer. With
 * new memory for each copy, V8 runs a full garbage collection every few hundred items in a process with a small heap, which halves the rate.
 *
 * Each connection has its own buffers. So a client that acknowledges bytes too early can only garble its own streams.
 */
export class ItemBuffers {
  /** A full garbage collection frees them, so that an idle connection keeps none. */
  #spares: WeakRef<Uint8Array[]> | undefined;

  /** Takes back an item that nothing else refers to any more. */
  readonly release = (item: Uint8Array): void => {
    const spares = this.#spares?.deref();
    if (spares === undefined) this.#spares = new WeakRef([item]);
    else spares.push(item);
  };

  /** @returns a copy of the value in a spare buffer; undefined unless the value is bytes, and the last spare has their size and class */
  copyOf(value: unknown): Uint8Array | undefined {
    if (!isBytes(value)) return undefined;
    const spare = this.#spares?.deref()?.pop();
    if (spare?.length !== value.length || isBuffer(spare) !== isBuffer(value)) return undefined;
    spare.set(value);
    return spare;
  }
}
