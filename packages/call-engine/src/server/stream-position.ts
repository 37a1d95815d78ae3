import { ItemChecksum } from '../item-checksum.ts';
import type { ChecksumAlgorithm } from '../item-checksum.ts';
import type { EncodedValue } from '../values.ts';
import type { Placing } from './key-scheme.ts';
import type { CheckpointPlace } from './open-calls.ts';
import { PrefixChecksums } from './prefix-checksums.ts';
import type { Checkpoint, Resume } from './resume.ts';

/** Of so many inner calls before the first item, a later run knows that they belong to none. */
const maxPrologue = 32;
/** Of their digests. */
const nameLength = 8;

/** The items that the reader has. */
export interface Delivered {
  readonly count: number;
  /** Undefined if its client keeps none. */
  readonly checksum: string | undefined;
  readonly algorithm: ChecksumAlgorithm;
}

/** Why a handler does not repeat the reader's items: it skips `received` items of its source, or it yields only new events. */
export type Continuation = 'skipping' | 'live';

/**
 * Where one run of a call is, counted from the first item that its reader ever got.
 *
 * A run begins at its checkpoint if it has one. Otherwise it begins at 0, or at `start` if its handler says that it continues. Up to
 * `delivered.count`, its items are not sent but compared.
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
  #hasCheckpoint: boolean;
  /** As in {@link Checkpoint}. */
  #step = 0;
  #offset: number | undefined;
  readonly #prologue: Set<string>;
  /** The last run has said that it follows `start`. A server of version 2 says nothing, and gives all inner calls the empty place. */
  readonly #didContinue: boolean;
  readonly #placing: Placing;
  /** For `when-repeated`: by digest, the item for which this run has first made an inner call. */
  #firstAt: Map<string, number> | undefined;
  /** No item has been yielded in this run. */
  #isAtStart = true;

  constructor(
    delivered: Delivered,
    { checkpoint, own, prologue, prefixes }: Resume,
    placing: Placing,
    retried?: CheckpointPlace,
  ) {
    // After a single item, nothing tells what the first run did for that item from what it does once for all. So it begins again.
    const beginsAgain = delivered.count === 1 && (own !== undefined || (prologue?.length ?? 0) > 0);
    this.delivered = delivered;
    this.start = checkpoint?.items ?? (beginsAgain ? 0 : delivered.count);
    this.#forgivesFirst = beginsAgain && checkpoint === undefined;
    this.#hasCheckpoint = checkpoint !== undefined;
    this.#items = new ItemChecksum(delivered.algorithm, checkpoint?.items ?? 0, checkpoint?.checksum);
    this.#step = checkpoint?.step ?? retried?.[2] ?? 0;
    this.#offset = checkpoint === undefined ? retried?.[1] : checkpoint.offset;
    this.#prologue = new Set(this.start === 0 ? [] : prologue);
    this.#didContinue = prologue !== undefined;
    this.#placing = placing;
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

  get hasCheckpoint(): boolean {
    return this.#hasCheckpoint;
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

  /** As {@link Resume} has it. */
  get prologue(): readonly string[] | undefined {
    return this.isContinuing && !this.#hasCheckpoint ? [...this.#prologue] : undefined;
  }

  /** The handler says that it leaves out `start` items. After its first item that is too late. */
  continues(continuation: Continuation): void {
    if (!this.#isAtStart) return;
    const wasContinuing = this.isContinuing;
    if (!this.isLive) this.#continuation = continuation;
    if (wasContinuing) return;
    // Its retry begins at the first item again, with the same keys.
    if (this.#offset !== undefined) [this.#offset, this.#step] = [undefined, 0];
    if (this.#hasCheckpoint || this.start === 0) return;
    this.#hasSkipped = true;
    this.#items = new ItemChecksum(this.delivered.algorithm, this.start, this.delivered.checksum);
  }

  /** @param hasReader false if the reader has left. The run may then end before its last item, and is not compared before that. */
  add(item: EncodedValue, hasReader: boolean): 'new' | 'repeated' | 'diverged' {
    const { count, checksum = '' } = this.delivered;
    this.#items.add(item);
    this.#isAtStart = false;
    this.#step = 0;
    const isSamePrefix = this.isContinuing || this.#hasCheckpoint || this.prefixes.add(this.#items);
    if (this.count > count) return 'new';
    if (checksum === '') return 'repeated';
    if (this.count < count) return isSamePrefix || !hasReader ? 'repeated' : 'diverged';
    if (this.#items.text === checksum) return 'repeated';
    if (!this.#forgivesFirst || !this.isContinuing) return 'diverged';
    this.#hasOtherFirst = true;
    this.#items = new ItemChecksum(this.delivered.algorithm, count, checksum);
    return 'repeated';
  }

  /** @param isStep later inner calls get another place */
  checkpoint(isStep: boolean): Omit<Checkpoint, 'count'> {
    if (isStep) this.#step++;
    this.#hasCheckpoint = true;
    return { items: this.count, checksum: this.#items.text, step: this.#step, offset: this.#offset };
  }

  /**
   * The place of an inner call, which goes into its key: a run that begins in the middle cannot count such calls from the start. It is empty
   * for calls that every run makes.
   * @param digest tells the call from others
   */
  placeOf(digest: string): string {
    const name = digest.slice(0, nameLength);
    if (this.#hasCheckpoint || this.#offset !== undefined)
      return `${(this.#offset ?? 0) + this.count}.${this.#step}`;
    if (!this.isContinuing || this.#placing === 'never') return '';
    if (this.#placing === 'when-repeated') return this.#isRepeated(digest) ? `${this.count}.0` : '';
    const prologue = this.#prologue;
    if (this.count === 0 || (this.#isAtStart && !this.#didContinue)) {
      if (prologue.size < maxPrologue) prologue.add(name);
      return '';
    }
    if (this.#isAtStart && prologue.has(name)) return '';
    prologue.delete(name);
    return `${this.count}.0`;
  }

  #isRepeated(digest: string): boolean {
    if (!this.#hasSkipped) return false;
    const firstAt = (this.#firstAt ??= new Map<string, number>()).get(digest) ?? this.count;
    this.#firstAt.set(digest, firstAt);
    return firstAt < this.count;
  }
}
