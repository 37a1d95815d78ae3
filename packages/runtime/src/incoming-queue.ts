import { performance } from './real-time.ts';

/** Pauses and resumes the source of an {@link IncomingQueue}. */
export interface Flow {
  pause(): void;
  resume(): void;
}

/** The iterator of one loop. `return` cancels its pending reads, so they take no item from the next loop. */
export interface QueueReader<T> extends AsyncIterableIterator<T, undefined> {
  return(): Promise<IteratorResult<T, undefined>>;
}

/** What becomes of the oldest item when a loop asks for it. After 'wait', it stays unread until the queue's `retry`. */
export type GateVerdict = 'take' | 'skip' | 'wait';

/** After this time, any room resumes the source. A peer that is closing could not otherwise tell a slow reader from a stuck one. */
const longPauseMs = 250;

interface Waiting<T> {
  readonly reader: object;
  resolve(result: IteratorResult<T, undefined>): void;
  reject(error: Error): void;
}

/**
 * Items that wait until the application iterates over them. The source is paused at `highWater` items and resumed at half of that, so the
 * queue stays bounded if the application is slow. An application can leave a loop over the queue and continue with another one.
 */
export class IncomingQueue<T> implements AsyncIterableIterator<T> {
  #items: T[] = [];
  /** Items before this one have been taken. */
  #first = 0;
  #cost = 0;
  #waiting: Waiting<T>[] = [];
  readonly #costOf: (item: T) => number;
  readonly #highWater: number;
  readonly #flow: Flow;
  readonly #gate: ((item: T) => GateVerdict) | undefined;
  /** Undefined unless the source is paused. */
  #pausedAtMs: number | undefined;
  #ended = false;
  #error: Error | undefined;

  constructor(options: {
    costOf: (item: T) => number;
    highWater: number;
    flow: Flow;
    gate?: ((item: T) => GateVerdict) | undefined;
  }) {
    this.#costOf = options.costOf;
    this.#highWater = options.highWater;
    this.#flow = options.flow;
    this.#gate = options.gate;
  }

  /** The number of unread items. @internal */
  get size(): number {
    return this.#items.length - this.#first;
  }

  /** The oldest unread item. @internal */
  get first(): T | undefined {
    return this.#items[this.#first];
  }

  /** Whether a loop waits for an item. @internal */
  get hasPendingRead(): boolean {
    return this.#waiting.length > 0;
  }

  push(item: T): void {
    if (this.#ended) return;
    if (this.#waiting.length > 0 && this.size === 0) {
      const verdict = this.#gate?.(item) ?? 'take';
      if (verdict === 'take') this.#waiting.shift()?.resolve({ done: false, value: item });
      if (verdict !== 'wait') return;
    }
    this.#items.push(item);
    this.#cost += this.#costOf(item);
    if (this.#pausedAtMs !== undefined || this.#cost < this.#highWater) return;
    this.#pausedAtMs = performance.now();
    this.#flow.pause();
  }

  /** Ends the iteration after the queued items. With an error, the iteration throws it. */
  end(error?: Error): void {
    if (this.#ended) return;
    this.#ended = true;
    this.#error = error;
    this.retry();
  }

  /** Asks the gate again on behalf of the loops that wait. @internal */
  retry(): void {
    for (let item; this.#waiting.length > 0 && (item = this.#takeNext()) !== undefined;)
      this.#waiting.shift()?.resolve({ done: false, value: item });
    if (!this.#ended || this.size > 0) return;
    for (const waiting of this.#waiting.splice(0)) {
      if (this.#error === undefined) waiting.resolve({ done: true, value: undefined });
      else waiting.reject(this.#error);
    }
  }

  /** Drops an unread item. @internal */
  remove(item: T): void {
    const index = this.#items.indexOf(item, this.#first);
    this.#items.copyWithin(this.#first + 1, this.#first, index);
    this.#taken(item);
  }

  /** Drops the unread items. @param error replaces a normal end, if there has been one @internal */
  clear(error?: Error): void {
    this.#error ??= error;
    for (const item of this.#items.slice(this.#first)) this.#taken(item);
    this.retry();
  }

  next(): Promise<IteratorResult<T, undefined>> {
    return this.#read(this);
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  /** @internal */
  reader(): QueueReader<T> {
    const reader: QueueReader<T> = {
      next: () => this.#read(reader),
      return: () => {
        const done = { done: true, value: undefined } as const;
        for (const waiting of this.#waiting) if (waiting.reader === reader) waiting.resolve(done);
        this.#waiting = this.#waiting.filter((waiting) => waiting.reader !== reader);
        return Promise.resolve(done);
      },
      [Symbol.asyncIterator]: () => reader,
    };
    return reader;
  }

  #read(reader: object): Promise<IteratorResult<T, undefined>> {
    const item = this.#waiting.length === 0 ? this.#takeNext() : undefined;
    if (item !== undefined) return Promise.resolve({ done: false, value: item });
    if (!this.#ended || this.size > 0)
      return new Promise((resolve, reject) => this.#waiting.push({ reader, resolve, reject }));
    if (this.#error !== undefined) return Promise.reject(this.#error);
    return Promise.resolve({ done: true, value: undefined });
  }

  /** @returns the next item that the gate lets through, if there is one */
  #takeNext(): T | undefined {
    for (let item; (item = this.#items[this.#first]) !== undefined;) {
      const verdict = this.#gate?.(item) ?? 'take';
      if (verdict === 'wait') break;
      this.#taken(item);
      if (verdict === 'take') return item;
    }
    return undefined;
  }

  #taken(item: T): void {
    this.#first += 1;
    this.#cost -= this.#costOf(item);
    // Shortened only when half of it is empty, so that the total cost is linear.
    if (2 * this.#first >= this.#items.length) {
      this.#items = this.#items.slice(this.#first);
      this.#first = 0;
    }
    if (this.#pausedAtMs === undefined || this.#cost >= this.#highWater) return;
    if (this.#cost > this.#highWater / 2 && performance.now() - this.#pausedAtMs < longPauseMs) return;
    this.#pausedAtMs = undefined;
    this.#flow.resume();
  }
}
