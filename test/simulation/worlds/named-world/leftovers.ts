import type { Books } from './books.ts';
import { assemble, isGone, isPart } from './stored-session.ts';
import type { Entries } from './stored-session.ts';

/** A death or a failed operation that is this close to a cleanup can have prevented it. Operations are up to 12 s late. */
const excuseMs = 13_000;

/** Watches the `#call/` and `#journal/` entries. One must exist while its session needs it, and lose its data afterwards. */
export class Leftovers {
  readonly #books: Books;
  readonly #entries: Entries;
  /** By the name of each part: the process that has written it, or that has since made it useless. */
  readonly #duties = new Map<string, { readonly process: string; readonly atMs: number }>();
  /** By the name of each session with an open call. */
  readonly #needs = new Map<string, readonly string[]>();
  readonly #mishapsAtMs = new Map<string, number[]>();

  constructor(books: Books, entries: Entries) {
    this.#books = books;
    this.#entries = entries;
  }

  /** The process has died, or the store has failed it. */
  onMishap(process: string): void {
    this.#mishapsAtMs.getOrInsert(process, []).push(this.#books.nowMs);
  }

  /** @param change writes or removes the entry with this name */
  watch(process: string, name: string, change: () => void): void {
    const duty = { process, atMs: this.#books.nowMs };
    change();
    if (isPart(name) && !isGone(this.#entries, name)) this.#duties.set(name, duty);
    const session = isPart(name)
      ? this.#needs.entries().find(([, parts]) => parts.includes(name))?.[0]
      : name;
    if (session === undefined || session.startsWith('#')) return;
    const { parts } = assemble(this.#entries, session);
    const missing = parts.find((part) => isGone(this.#entries, part));
    if (missing !== undefined)
      this.#books.violation('open-calls-keep-their-parts', undefined, `${session} has lost ${missing}`);
    for (const part of this.#needs.get(session) ?? [])
      if (!parts.includes(part)) this.#duties.set(part, duty);
    if (parts.length > 0) this.#needs.set(session, parts);
    else this.#needs.delete(session);
  }

  /** At the end of a world. */
  check(): void {
    const needed = [...this.#needs.values()].flat();
    for (const [name, { process, atMs }] of this.#duties) {
      const hasData = this.#entries.get(name)?.value.includes('"journal"') === true;
      if (!hasData || needed.includes(name)) continue;
      this.#books.count('leftovers');
      if (this.#mishapsAtMs.get(process)?.some((mishapMs) => Math.abs(mishapMs - atMs) < excuseMs) !== true)
        this.#books.violation(
          'ended-calls-leave-no-data',
          undefined,
          `${process} has left ${name} at ${atMs}`,
        );
    }
  }
}
