/** Deletions before a small map is copied. */
const leastDeletions = 64;

/**
 * A Map whose entries come and go all the time, such as the calls of a connection.
 *
 * V8 gives a Map a new table after some deletions, and the old table keeps its entries and points to the new one. Once a table is in the old
 * generation, that chain keeps every later entry alive until the next full collection, which took a fifth of a call's CPU time. A copy
 * breaks the chain.
 */
export class BusyMap<Key, Value> {
  #map = new Map<Key, Value>();
  #deletions = 0;

  get size(): number {
    return this.#map.size;
  }

  get(key: Key): Value | undefined {
    return this.#map.get(key);
  }

  has(key: Key): boolean {
    return this.#map.has(key);
  }

  set(key: Key, value: Value): void {
    this.#map.set(key, value);
  }

  delete(key: Key): void {
    if (!this.#map.delete(key) || ++this.#deletions < leastDeletions + this.#map.size) return;
    this.#map = new Map(this.#map);
    this.#deletions = 0;
  }

  clear(): void {
    this.#map.clear();
  }

  /** Oldest first, without those that are deleted meanwhile. One that is added meanwhile may be missing. */
  *values(): Generator<Value, undefined> {
    for (const [key, value] of this.#map) if (this.#map.has(key)) yield value;
  }
}

/** What others may do with a {@link BusyMap}. */
export type BusyValues<Value> = Pick<BusyMap<unknown, Value>, 'size' | 'values'>;
