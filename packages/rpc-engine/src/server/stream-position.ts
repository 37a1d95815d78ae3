import { ItemChecksum } from '../item-checksum.ts';
import type { ChecksumAlgorithm } from '../item-checksum.ts';
import type { EncodedValue } from '../values.ts';
import { PrefixChecksums } from './prefix-checksums.ts';
import type { Resume } from './resume.ts';

/** The items that the reader has. */
export interface Delivered {
  readonly count: number;
  readonly checksum: string | undefined;
  readonly algorithm: ChecksumAlgorithm;
}

/** Why a handler does not repeat the reader's items: it skips `received` items of its source, or it yields only new events. */
export type Continuation = 'skipping' | 'live';

/**
 * Where one run of a call is, counted from the first item that its reader ever got.
 *
 * A run begins at 0, or at `start` if its handler says that it continues or its {@link Resume} has a checkpoint. Up to `delivered.count`, its
 * items are not sent but compared.
 */
export class StreamPosition {
  readonly delivered: Delivered;
  /** What the handler sees as `received`. */
  readonly start: number;
  readonly prefixes: PrefixChecksums;
  #items: ItemChecksum;
  /** Undefined for a handler that repeats the reader's items. */
  #continuation: Continuation | undefined;
  #hasSkipped = false;
  /** The reader's only item may differ from its repetition, since the handler could have left it out. */
  readonly #forgivesFirst: boolean;
  #hasOtherFirst = false;
  readonly #hasCheckpoint: boolean;
  /** The last run has said that it follows `start`. */
  readonly #didContinue: boolean;
  /** No item has been yielded in this run. */
  #isAtStart = true;

  constructor(delivered: Delivered, { checkpoint, own, prologue, prefixes }: Resume) {
    // After a single item, nothing tells what the first run did for that item from what it does once for all. So it begins again.
    const beginsAgain = delivered.count === 1 && own !== undefined;
    this.delivered = delivered;
    this.start = checkpoint?.items ?? (beginsAgain ? 0 : delivered.count);
    this.#forgivesFirst = beginsAgain && checkpoint === undefined;
    this.#hasCheckpoint = checkpoint !== undefined;
    this.#items = new ItemChecksum(delivered.algorithm, checkpoint?.items ?? 0, checkpoint?.checksum);
    this.#didContinue = prologue !== undefined;
    this.prefixes = new PrefixChecksums(prefixes);
  }

  get count(): number {
    return this.#items.count;
  }

  /** What the reader has, once the items of this run have arrived. */
  get reached(): Delivered {
    return this.hasCaughtUp
      ? { ...this.delivered, count: this.count, checksum: this.#items.text }
      : this.delivered;
  }

  get hasCaughtUp(): boolean {
    return this.count >= this.delivered.count;
  }

  /** It has repeated the reader's only item, and that was not the same. */
  get hasOtherFirst(): boolean {
    return this.#hasOtherFirst;
  }

  /** The handler follows `start`. */
  get isContinuing(): boolean {
    return this.#continuation !== undefined;
  }

  get isLive(): boolean {
    return this.#continuation === 'live';
  }

  /** It has left out items whose changes were never committed. */
  get hasSkipped(): boolean {
    return this.#hasSkipped;
  }

  /** It has left items out, or will if it does as the last run did. */
  get skips(): boolean {
    return this.#hasSkipped || (this.#didContinue && this.start > 0 && !this.#hasCheckpoint);
  }

  /** The handler says that it leaves out `start` items. After its first item that is too late. */
  continues(continuation: Continuation): void {
    if (!this.#isAtStart) return;
    const wasContinuing = this.isContinuing;
    if (!this.isLive) this.#continuation = continuation;
    if (wasContinuing) return;
    if (this.#hasCheckpoint || this.start === 0) return;
    this.#hasSkipped = true;
    this.#items = new ItemChecksum(this.delivered.algorithm, this.start, this.delivered.checksum);
  }

  /** @param hasReader false if the reader has left. The run may then end before its last item, and is not compared before that. */
  add(item: EncodedValue, hasReader: boolean): 'new' | 'repeated' | 'diverged' {
    const { count, checksum } = this.delivered;
    this.#items.add(item);
    this.#isAtStart = false;
    const isSamePrefix = this.isContinuing || this.#hasCheckpoint || this.prefixes.add(this.#items);
    if (this.count > count) return 'new';
    if (this.count < count) return isSamePrefix || !hasReader ? 'repeated' : 'diverged';
    if (this.#items.text === checksum) return 'repeated';
    if (!this.#forgivesFirst || !this.isContinuing) return 'diverged';
    this.#hasOtherFirst = true;
    this.#items = new ItemChecksum(this.delivered.algorithm, count, checksum);
    return 'repeated';
  }
}
