/** Chooses among the items of a {@link ProcessOutput}. */
export type Wanted<Item> = (item: Item) => boolean;

/** What a child process has said, in order: its lines or its messages. A reader can wait for an item that has not arrived yet. */
export class ProcessOutput<Item> {
  readonly #items: Item[] = [];
  readonly #maxItems: number;
  /** Each looks at the items again, after one has arrived or the output has closed. */
  readonly #readers = new Set<() => void>();
  #closedBy: (() => Error) | undefined;

  /** @param maxItems older items are dropped */
  constructor(maxItems = Infinity) {
    this.#maxItems = maxItems;
  }

  /** The items that nobody has taken. */
  get items(): readonly Item[] {
    return this.#items;
  }

  add(item: Item): void {
    if (this.#items.push(item) > this.#maxItems) this.#items.shift();
    for (const read of this.#readers) read();
  }

  /** No further item will come. @param error for readers whose item is not there */
  close(error: () => Error): void {
    this.#closedBy = error;
    for (const read of this.#readers) read();
  }

  /** The first wanted item, which is not taken. */
  find(wanted: Wanted<Item>, signal?: AbortSignal): Promise<Item> {
    return this.#read(wanted, 0, signal);
  }

  /** Removes the first wanted item. Earlier items that are not wanted stay. */
  take(wanted: Wanted<Item> = () => true, signal?: AbortSignal): Promise<Item> {
    return this.#read(wanted, 1, signal);
  }

  #read(wanted: Wanted<Item>, removeCount: 0 | 1, signal: AbortSignal | undefined): Promise<Item> {
    return new Promise((resolve, reject) => {
      const read = (): void => {
        const index = this.#items.findIndex(wanted);
        if (index >= 0) {
          resolve(this.#items[index] as Item);
          this.#items.splice(index, removeCount);
        } else if (signal?.aborted === true) reject(signal.reason as Error);
        else if (this.#closedBy !== undefined) reject(this.#closedBy());
        else return;
        this.#readers.delete(read);
        signal?.removeEventListener('abort', read);
      };
      this.#readers.add(read);
      signal?.addEventListener('abort', read);
      read();
    });
  }
}
