import { toBase64 } from '../value-notes.ts';
import type { EntryAccess } from './entry-access.ts';
import { nameOfPart, withPart, writePart } from './journal-parts.ts';
import type { JournalParts, OpenCall } from './session-entry.ts';
import { isLongCall, lengthOf } from './stored-session.ts';

/** A long call writes its newest segments again with each write, until they fill a part of this length. */
const partLength = 1_024;

/** The journal of one run, in the form that the store keeps. */
export class RunJournal {
  readonly #access: EntryAccess;
  readonly #newWriter: () => string;
  #writer: string | undefined;
  #parts: JournalParts | undefined;
  /** In base64: the segments behind the parts. */
  #rest: string[];
  #segmentCount: number;

  /**
   * @param open the call that the run continues, with `segmentCount` segments
   * @param newWriter draws a random name
   */
  constructor(
    access: EntryAccess,
    open: OpenCall | undefined,
    segmentCount: number,
    newWriter: () => string,
  ) {
    this.#access = access;
    this.#newWriter = newWriter;
    this.#parts = open?.parts;
    this.#rest = [...(open?.journal ?? [])];
    this.#segmentCount = segmentCount;
  }

  get segmentCount(): number {
    return this.#segmentCount;
  }

  /**
   * Adds the segments that are new, and writes a part if one is full.
   * @param hasClaim before its claim, a run writes nothing that a lost race would leave behind
   * @param onReady may be called at once
   */
  prepare(
    segments: readonly Uint8Array[],
    hasClaim: boolean,
    onReady: (stored: Pick<OpenCall, 'parts' | 'journal'>) => void,
  ): void {
    const access = this.#access;
    const journal = (this.#rest = [...this.#rest, ...segments.slice(this.#segmentCount).map(toBase64)]);
    this.#segmentCount = segments.length;
    if (!hasClaim || !isLongCall(access.entry) || lengthOf(journal) < partLength)
      return onReady({ parts: this.#parts, journal });
    const tag = (this.#writer ??= this.#newWriter());
    const { parts, name } = withPart(this.#parts, tag);
    access.perform(
      (onResult) => writePart(access.store, { name, tag }, journal, onResult),
      () => {
        this.#parts = parts;
        this.#rest = [];
        onReady({ parts, journal: [] });
      },
    );
  }

  /** The run was overtaken, so its last part may be of no use. */
  discard(): void {
    const [writer, count = 0] = this.#parts?.at(-1) ?? [];
    if (writer === undefined || writer !== this.#writer) return;
    const named = this.#access.entry.open?.parts?.find(([each]) => each === writer);
    if (named?.[1] !== count) this.#access.store.remove(nameOfPart(writer, count - 1), () => undefined);
  }
}
