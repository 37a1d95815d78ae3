import { IndexedHeap } from '@rserpool/pool-engine';
import type { Host, Timer } from '@rserpool/pool-engine';

/** Sessions that one task deals with in one turn of the event loop. All audio waits meanwhile. */
export const sliceSize = 50;
/** What becomes due within this time shares a turn, since to wake costs more than a keep-alive. */
const restMs = 5;

/** Visits the first slice of items at once, and each further one in a turn of its own. */
export function inSlices<T>(
  host: Host,
  items: Iterable<T>,
  visit: (item: T) => void,
  onDone?: () => void,
  pauseMs = 0,
): void {
  const iterator = items[Symbol.iterator]();
  const slice = (): void => {
    for (let count = 0; count < sliceSize; count++) {
      const next = iterator.next();
      if (next.done === true) {
        onDone?.();
        return;
      }
      visit(next.value);
    }
    host.setTimer(pauseMs, slice);
  };
  slice();
}

/** Calls back for each item when it is due, for one slice of them in a turn. One timer serves all items. */
export class Agenda<T extends { slot: number }> {
  readonly #host: Host;
  readonly #onDue: (item: T) => void;
  readonly #heap = new IndexedHeap();
  /** By their slot in the heap. An item that is not here has the slot -1. */
  readonly #items: (T | undefined)[] = [];
  readonly #freeSlots: number[] = [];
  #timer: Timer | undefined;
  #timerAtMs = Infinity;

  constructor(host: Host, onDue: (item: T) => void) {
    this.#host = host;
    this.#onDue = onDue;
  }

  /** @param atMs replaces an earlier time of the item; Infinity for never */
  set(item: T, atMs: number): void {
    if (atMs === Infinity) {
      this.delete(item);
      return;
    }
    if (item.slot >= 0) this.#heap.update(item.slot, atMs, 0);
    else {
      item.slot = this.#freeSlots.pop() ?? this.#items.length;
      this.#items[item.slot] = item;
      this.#heap.add(item.slot, atMs, 0);
    }
    this.#wakeAt(atMs);
  }

  delete(item: T): void {
    if (item.slot < 0) return;
    this.#heap.remove(item.slot);
    this.#items[item.slot] = undefined;
    this.#freeSlots.push(item.slot);
    item.slot = -1;
  }

  /** Nothing is due any more. */
  close(): void {
    this.#timer?.cancel();
    this.#timerAtMs = -Infinity;
  }

  #wakeAt(atMs: number): void {
    if (atMs >= this.#timerAtMs) return;
    this.#timer?.cancel();
    this.#timerAtMs = atMs;
    this.#timer = this.#host.setTimer(Math.max(0, atMs - this.#host.nowMs()), () => this.#wake());
  }

  #wake(): void {
    const nowMs = Math.max(this.#host.nowMs(), this.#timerAtMs); // a clock may round
    let item = this.#items[this.#heap.first()];
    for (let count = 0; count < sliceSize; count++) {
      if (item === undefined || this.#heap.major(item.slot) > nowMs) break;
      this.delete(item);
      this.#onDue(item);
      item = this.#items[this.#heap.first()];
    }
    this.#timerAtMs = Infinity;
    if (item === undefined) return;
    const atMs = this.#heap.major(item.slot);
    this.#wakeAt(atMs <= nowMs ? nowMs : Math.max(atMs, nowMs + restMs));
  }
}
