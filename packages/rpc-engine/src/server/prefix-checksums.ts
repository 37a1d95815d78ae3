import { hasWordsTag } from '../item-checksum.ts';
import type { ItemChecksum } from '../item-checksum.ts';

/** Six characters are enough: a difference that they miss fails the comparison of the whole checksum later. */
const checksumLength = 6;

/**
 * Short checksums of a stream's first 1, 2, 4, 8… items.
 *
 * The reader's own checksum can be compared only after a run has repeated all its items. For a stream of live events, that takes as long as the
 * stream has been running. With these, a run that differs at item n fails before item 2n.
 */
export class PrefixChecksums {
  readonly #expected: readonly string[];
  /** Those of this run. There are none if it has not started at the first item. */
  readonly #own: string[] = [];
  /** The length of the next prefix. */
  #nextCount = 1;

  /** @param expected those of an earlier run */
  constructor(expected: readonly string[] = []) {
    this.#expected = expected;
  }

  /** Call it after each item. @returns false if the item ends a prefix that differs from the earlier run's */
  add(items: ItemChecksum): boolean {
    // A checksum over words depends on where a run has begun, so two runs with the same items can differ in it.
    if (items.count !== this.#nextCount || hasWordsTag(items.text)) return true;
    const checksum = items.text.slice(-checksumLength);
    const expected = this.#expected[this.#own.length] ?? checksum;
    this.#own.push(checksum);
    this.#nextCount *= 2;
    return checksum === expected;
  }

  /** The checksums of this run's prefixes with at most `count` items. */
  upTo(count: number): readonly string[] {
    return this.#own.filter((_, index) => 2 ** index <= count);
  }
}
