import { maxJournalBytes } from '../call-messages.ts';
import { bytesOf, sortedForm } from '../values.ts';
import type { EncodedValue } from '../values.ts';
import type { CallOrder } from './call-order.ts';

/** The journal of a call as its caller holds it, who cannot read it. */
export class HeldJournal {
  readonly segments: Uint8Array[];
  #sizeBytes = 0;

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
    return copy;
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

/** The journals of unfinished calls without a state. Only a key tells that a later call is the same. The oldest make room. */
export class JournalShelf {
  readonly #journals = new Map<string, HeldJournal>();
  #sizeBytes = 0;

  put(order: CallOrder, journal: HeldJournal): void {
    if (order.key === undefined || order.page !== undefined) return;
    const name = nameOf(order);
    this.#remove(name);
    this.#journals.set(name, journal);
    this.#sizeBytes += entryBytes + name.length + journal.sizeBytes;
    for (const oldest of this.#journals.keys()) {
      if (this.#sizeBytes <= maxShelvedBytes) return;
      this.#remove(oldest);
    }
  }

  take(order: CallOrder): HeldJournal | undefined {
    return this.#journals.size === 0 || order.key === undefined || order.page !== undefined
      ? undefined
      : this.#remove(nameOf(order));
  }

  #remove(name: string): HeldJournal | undefined {
    const journal = this.#journals.get(name);
    this.#journals.delete(name);
    if (journal !== undefined) this.#sizeBytes -= entryBytes + name.length + journal.sizeBytes;
    return journal;
  }
}

function nameOf({ key, method, input }: CallOrder): string {
  return JSON.stringify([key, method]) + String(sortedForm(input));
}
