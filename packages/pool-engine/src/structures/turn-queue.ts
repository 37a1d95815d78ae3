import { IndexedHeap } from './indexed-heap.ts';
import { SlotRings } from './slot-rings.ts';

/** How many slots from the end of the ring are searched for a place. */
const ringReach = 8;

/**
 * Slots (small integers) ordered by value, the lowest first. Equal values are ordered by turn: the slot that took a
 * turn or was added longest ago comes first.
 *
 * A heap alone would do, but every turn would move a slot through its levels. Turns mostly come in order, though: if
 * values are equal or grow by equal steps, a slot that takes a turn belongs behind all that took one before. These
 * slots are kept in a sorted ring, where a turn costs the same in a pool of any size. The heap holds the others.
 */
export class TurnQueue {
  readonly #heap = new IndexedHeap(); // by (value, turn)
  readonly #ring = new SlotRings(); // sorted by (value, turn) from the head on
  #ringHead = -1;
  readonly #values: number[] = []; // by slot
  readonly #turns: number[] = []; // by slot
  #nextTurn = 0;

  /** The first slot; -1 if there is none. */
  first(): number {
    const top = this.#heap.first();
    const head = this.#ringHead;
    if (head < 0) return top;
    return top < 0 || !this.#isBefore(top, head) ? head : top;
  }

  /** The first `count` slots, or fewer. */
  lowest(count: number): number[] {
    const slots: number[] = [];
    let ofHeap: number[] | undefined; // filled only if the ring does not have enough slots
    let taken = 0;
    let head = this.#ringHead;
    while (slots.length < count) {
      const top = (ofHeap === undefined ? this.#heap.first() : ofHeap[taken]) ?? -1;
      if (head >= 0 && (top < 0 || !this.#isBefore(top, head))) {
        slots.push(head);
        head = this.#ring.next(head);
        if (head === this.#ringHead) head = -1;
      } else if (top >= 0) {
        ofHeap ??= this.#heap.lowest(count - slots.length);
        slots.push(top);
        taken++;
      } else {
        break;
      }
    }
    return slots;
  }

  /** Value of a slot in the queue. */
  value(slot: number): number {
    return this.#values[slot] ?? 0;
  }

  /** Adds a new slot, which becomes the last among equals. */
  add(slot: number, value: number): void {
    this.#values[slot] = value;
    this.#turns[slot] = this.#nextTurn;
    this.#heap.add(slot, value, this.#nextTurn++);
  }

  /** Changes the value of a slot. Its last turn stays the same. */
  update(slot: number, value: number): void {
    if (value === this.value(slot)) return;
    this.#values[slot] = value;
    if (this.#heap.has(slot)) {
      this.#heap.update(slot, value, this.#turn(slot));
    } else {
      this.#leaveRing(slot);
      this.#heap.add(slot, value, this.#turn(slot));
    }
  }

  remove(slot: number): void {
    if (this.#heap.has(slot)) this.#heap.remove(slot);
    else this.#leaveRing(slot);
  }

  /**
   * One of the first slots was used, which may change its value. With `takesTurn` it becomes the last among its equals;
   * otherwise its last turn stays the same.
   */
  use(slot: number, value: number, takesTurn: boolean): void {
    if (takesTurn) this.#turns[slot] = this.#nextTurn++;
    else if (value === this.value(slot)) return;
    this.#values[slot] = value;
    if (!this.#heap.has(slot)) {
      this.#leaveRing(slot);
      if (!this.#enterRing(slot)) this.#heap.add(slot, value, this.#turn(slot));
    } else if (value >= this.#heap.secondMajor() && this.#enterRing(slot)) {
      this.#heap.remove(slot);
    } else {
      this.#heap.update(slot, value, this.#turn(slot));
    }
  }

  /** Puts a slot into the ring if its place is near the end. */
  #enterRing(slot: number): boolean {
    let next = this.#ringHead;
    for (let step = 0; step < ringReach && next >= 0; step++) {
      const previous = this.#ring.previous(next);
      if (!this.#isBefore(slot, previous)) {
        this.#ring.insertBefore(next, slot);
        return true;
      }
      next = previous === this.#ringHead ? -1 : previous;
    }
    if (next >= 0) {
      this.#shortenRing();
      return false;
    }
    this.#ring.insertBefore(this.#ringHead, slot); // it becomes the first slot, or the only one
    this.#ringHead = slot;
    return true;
  }

  #leaveRing(slot: number): void {
    const next = this.#ring.remove(slot);
    if (slot === this.#ringHead) this.#ringHead = next;
  }

  /** Moves the last slot of the ring back to the heap, because a high value would keep others out for long. */
  #shortenRing(): void {
    const last = this.#ring.previous(this.#ringHead);
    this.#leaveRing(last);
    this.#heap.add(last, this.value(last), this.#turn(last));
  }

  #isBefore(a: number, b: number): boolean {
    const [valueA, valueB] = [this.value(a), this.value(b)];
    return valueA < valueB || (valueA === valueB && this.#turn(a) < this.#turn(b));
  }

  #turn(slot: number): number {
    return this.#turns[slot] ?? 0;
  }
}
