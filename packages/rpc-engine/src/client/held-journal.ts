import { maxJournalBytes } from '../call-messages.ts';
import { bytesOf, sortedForm } from '../values.ts';
import type { EncodedValue } from '../values.ts';
import type { CallOrder } from './call-order.ts';

/** The journal of a call as its caller holds it, who cannot read it. */
export class HeldJournal {
  readonly segments: Uint8Array[];
  /** The method of its call. Undefined if it has come in a token, until a server has opened it. */
  method: string | undefined;
  #sizeBytes = 0;
  /** How often its call has been resumed with a copy. */
  #resumes = 0;

  constructor(segments: readonly Uint8Array[] = []) {
    this.segments = [...segments];
  }

  /** Of the segments that were added. */
  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  /** It gets none of the segments that are still on their way. */
  copy(): HeldJournal {
    const copy = new HeldJournal(this.segments);
    copy.#sizeBytes = this.#sizeBytes;
    copy.#resumes = this.#resumes + 1;
    return copy;
  }

  /** Compares two journals of one call. The later try counts, and of two that have overlapped, the one that has recorded more. */
  isAheadOf(other: HeldJournal): boolean {
    return this.#resumes === other.#resumes
      ? this.#sizeBytes > other.#sizeBytes
      : this.#resumes > other.#resumes;
  }

  /** @returns false if a server sends more than it may */
  add(segment: EncodedValue): boolean {
    this.#sizeBytes += segment?.length ?? 0;
    if (this.#sizeBytes > maxJournalBytes) return false;
    this.segments.push(new Uint8Array(bytesOf(segment))); // a copy, so that the message around it can be freed
    return true;
  }
}

const maxShelvedBytes = 4 * maxJournalBytes;
/** What a journal on the shelf costs beside its segments. */
const entryBytes = 1_024;

/**
 * The journals of unfinished calls without a state. Only a key tells that a later call is the same. The oldest make room.
 *
 * A call that has timed out still receives the outcomes of its running steps, so its journal can grow on the shelf.
 * A journal stays there while its call is resumed, since an overlapping resume needs it too.
 */
export class JournalShelf {
  readonly #entries = new Map<string, { readonly journal: HeldJournal; readonly sizeBytes: number }>();
  #sizeBytes = 0;

  put(order: CallOrder, journal: HeldJournal): void {
    if (order.key === undefined || order.page !== undefined) return;
    const name = nameOf(order);
    if (this.#entries.get(name)?.journal.isAheadOf(journal) === true) return;
    const sizeBytes = entryBytes + name.length + journal.sizeBytes;
    this.#remove(name);
    this.#entries.set(name, { journal, sizeBytes });
    this.#sizeBytes += sizeBytes;
    for (const oldest of this.#entries.keys()) {
      if (this.#sizeBytes <= maxShelvedBytes) return;
      this.#remove(oldest);
    }
  }

  /** Counts a journal at its final size, unless it has been replaced or deleted. */
  resize(order: CallOrder, journal: HeldJournal): void {
    if (this.#entries.get(nameOf(order))?.journal === journal) this.put(order, journal);
  }

  copyFor(order: CallOrder): HeldJournal | undefined {
    return this.#mayHold(order) ? this.#entries.get(nameOf(order))?.journal.copy() : undefined;
  }

  delete(order: CallOrder): void {
    if (this.#mayHold(order)) this.#remove(nameOf(order));
  }

  #mayHold(order: CallOrder): boolean {
    return this.#entries.size > 0 && order.key !== undefined && order.page === undefined;
  }

  #remove(name: string): void {
    const entry = this.#entries.get(name);
    this.#entries.delete(name);
    this.#sizeBytes -= entry?.sizeBytes ?? 0;
  }
}

function nameOf({ key, method, input }: CallOrder): string {
  return JSON.stringify([key, method]) + String(sortedForm(input));
}
