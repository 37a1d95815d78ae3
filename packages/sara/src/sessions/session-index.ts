import { hashOf } from '@rserpool/pool-engine';

const shardCount = 64;

/** A map of many small ones. A single Map moves all its keys at once whenever it has filled up, also with deleted ones. */
export class ShardedMap<Value> {
  size = 0;
  readonly #shards: (Map<string, Value> | undefined)[] = [];

  get(key: string): Value | undefined {
    return this.#shardOf(key).get(key);
  }

  set(key: string, value: Value): void {
    const shard = this.#shardOf(key);
    this.size -= shard.size;
    this.size += shard.set(key, value).size;
  }

  delete(key: string): void {
    if (this.#shardOf(key).delete(key)) this.size--;
  }

  /** See {@link present}. */
  *values(): Generator<Value> {
    for (const shard of this.#shards) if (shard !== undefined) yield* present(shard);
  }

  #shardOf(key: string): Map<string, Value> {
    return (this.#shards[hashOf(key) % shardCount] ??= new Map<string, Value>());
  }
}

/** For a walk over many turns: it has all items that stay from its start to its end, and it ends however fast others come. */
export function* present<Item>(items: ReadonlySet<Item> | ReadonlyMap<string, Item>): Generator<Item> {
  let left = items.size;
  for (const item of items.values()) {
    if (left-- === 0) return;
    yield item;
  }
}

/** Items by a name that several may share. Most names have only one, which then needs no set. */
export class Index<Item extends object> {
  readonly #items = new ShardedMap<Item | Set<Item>>();

  /** The one that was added last is at the end. */
  get(name: string): readonly Item[] {
    const found = this.#items.get(name);
    return found instanceof Set ? [...found] : found === undefined ? [] : [found];
  }

  add(name: string, item: Item): void {
    const found = this.#items.get(name);
    if (found instanceof Set) found.add(item);
    else this.#items.set(name, found === undefined ? item : new Set([found, item]));
  }

  delete(name: string, item: Item): void {
    const found = this.#items.get(name);
    if (found === item || (found instanceof Set && found.delete(item) && found.size === 0))
      this.#items.delete(name);
  }
}
