import { serverStateNumber, serverStateOf } from '@rserpool/wire';
import type { Profile } from '@rserpool/wire';
import { internetChecksum } from './checksum.ts';
import type { Element, ElementRecord } from './element.ts';
import { isInService, isUnfit } from './pool.ts';

/**
 * The elements of one registrar in the order in which it got them, with their PE checksum (RFC 5353 sections 3.6.2 and
 * 4.1).
 */
export class OwnerRecord implements Iterable<ElementRecord> {
  readonly registrarId: number;
  size = 0;
  /** How many of the elements are unfit. The PE checksum leaves them out, since other implementations do not store them. */
  unfitCount = 0;
  drainedCount = 0;
  /**
   * Counts how often the elements were marked. An element of an earlier generation has not been registered since the
   * last mark (RFC 5353 section 3.6.3).
   */
  generation = 0;
  #elements: (ElementRecord | undefined)[] = []; // with holes left by removed elements
  /** Words of the serving elements. */
  #wordSum = 0; // exact: 2 ** 53 is far more than a handlespace can reach
  /** Words of those among them that RSPLIB's registrars cannot store. */
  #otherWordSum = 0;
  #drainedWordSum = 0;
  /** Words of the elements that are out of service, each times the number of its state. */
  #stateWordSum = 0;

  constructor(registrarId: number) {
    this.registrarId = registrarId;
  }

  /** Adds an element that has no owner. */
  add(element: ElementRecord): void {
    element.owner = this;
    element.ownerPosition = this.#elements.length;
    element.generation = this.generation;
    this.#elements.push(element);
    this.size++;
    this.count(element, 1);
  }

  /** Removes an element that it owns. */
  remove(element: ElementRecord): void {
    element.owner = undefined;
    this.#elements[element.ownerPosition] = undefined;
    this.size--;
    this.count(element, -1);
    if (this.#elements.length > 2 * this.size + 32) this.#closeHoles();
  }

  /** The PE checksum of the elements, as registrars with this message format calculate it. */
  checksum(profile: Profile, withDrained: boolean): number {
    const serving = profile === 'rfc' ? this.#wordSum : this.#wordSum - this.#otherWordSum;
    return internetChecksum(withDrained ? serving + this.#drainedWordSum : serving);
  }

  get stateChecksum(): number | undefined {
    return this.unfitCount + this.drainedCount === 0 ? undefined : internetChecksum(this.#stateWordSum);
  }

  /**
   * Elements may come and go during the iteration; every element that stays is seen exactly once. Closing the holes
   * creates a new array. An iteration continues on the old array, which still has every element that stays, and skips
   * removed ones.
   */
  *[Symbol.iterator](): Generator<ElementRecord> {
    for (const element of this.#elements) if (element?.owner === this) yield element;
  }

  /** Adds an element to the sums, or takes it out. That has to happen around every change of its state. */
  count(element: ElementRecord, change: 1 | -1): void {
    const sum = change * blockSum(element);
    this.#stateWordSum += sum * serverStateNumber(serverStateOf(element.description));
    if (isUnfit(element)) this.unfitCount += change;
    else if (isInService(element)) {
      this.#wordSum += sum;
      if (!element.pool.isForRsplib) this.#otherWordSum += sum;
    } else {
      this.drainedCount += change;
      this.#drainedWordSum += sum;
    }
  }

  #closeHoles(): void {
    const elements: ElementRecord[] = [];
    for (const element of this.#elements) {
      if (element === undefined) continue;
      element.ownerPosition = elements.length;
      elements.push(element);
    }
    this.#elements = elements;
  }
}

/** Sum of the 16-bit words of an element's block: pool handle, then PE identifier. */
function blockSum({ pool, elementId }: ElementRecord): number {
  return pool.handleSum + (elementId >>> 16) + (elementId & 0xffff);
}

/** One part of a sweep. */
export interface SweptPart {
  readonly removed: readonly Element[];
  /** Whether there may be another part; it may turn out to be empty. */
  readonly more: boolean;
}

/**
 * Removes, in parts, the elements that a registrar owned when they were marked and that have not been registered since
 * (RFC 5353 section 3.6.3). The handlespace may change meanwhile: elements that are registered or change their owner
 * stay, and so do elements that only a later mark concerns.
 */
export class Sweep {
  readonly #owned: Iterator<ElementRecord>;
  readonly #generation: number;
  readonly #remove: (element: ElementRecord) => void;

  /** @param generation elements of earlier generations are removed */
  constructor(owned: Iterable<ElementRecord>, generation: number, remove: (element: ElementRecord) => void) {
    this.#owned = owned[Symbol.iterator]();
    this.#generation = generation;
    this.#remove = remove;
  }

  /** Checks the next `maxElements` elements (at least 1). */
  next(maxElements: number): SweptPart {
    const removed: ElementRecord[] = [];
    for (let count = 0; count < maxElements; count++) {
      const next = this.#owned.next();
      if (next.done === true) return { removed, more: false };
      if (next.value.generation >= this.#generation) continue;
      this.#remove(next.value);
      removed.push(next.value);
    }
    return { removed, more: true };
  }
}
