import type { Fields } from '../state-fields.ts';
import { FieldWatch } from './field-watch.ts';
import type { Resume } from './resume.ts';

/** A stream at one of its items, or at a commit. */
export interface RerunMoment {
  /** It has left out items that the reader has, rather than yielding them again. */
  readonly hasSkipped: boolean;
  /** It has yielded or left out all of those. */
  readonly hasCaughtUp: boolean;
  readonly commits: boolean;
  /** What it has changed and not committed. */
  readonly own: Fields;
}

/**
 * Finds out whether a stream that runs again would commit another state than a single run. That can happen in two ways:
 *
 * - It leaves out items, and so lacks what the first run had changed for them. That is harmless for a field that it overwrites unread, and for
 *   one that it sets up before its first item just as the first run did.
 * - It yields them again, and reads a field for that which another call has changed since. That is harmless if it changes nothing.
 */
export class RerunCheck {
  readonly watch: FieldWatch;
  /** Changes of earlier runs that this one has not made good, as {@link Resume.own} lists them. */
  readonly #lacking: Map<string, string>;
  /** Watched until the run has caught up. */
  readonly #stale = new Set<string>();
  readonly #isIncomplete: boolean;
  readonly #fingerprint: (text: string) => string;
  /** It has read a stale field before it had caught up. */
  #hasMisread = false;
  #phase: 'starting' | 'replaying' | 'caught-up' = 'starting';

  constructor(
    object: object,
    { own, others = [], isIncomplete, prologue }: Resume,
    fingerprint: (text: string) => string,
  ) {
    this.watch = new FieldWatch(object);
    this.#lacking = new Map(own);
    this.#isIncomplete = isIncomplete === true;
    this.#fingerprint = fingerprint;
    // A run that repeats its items has to find the object just as the first one did.
    const willSkip = prologue !== undefined;
    for (const name of this.#lacking.keys()) this.watch.add(name, willSkip);
    this.onOthers(others);
  }

  /** A further run would lack these too. */
  get lacking(): Iterable<string> {
    return this.#lacking.keys();
  }

  /** Other calls have changed these fields. */
  onOthers(names: readonly string[]): void {
    if (this.#phase === 'caught-up') return;
    for (const name of names) {
      this.#stale.add(name);
      this.watch.add(name);
    }
  }

  /** @returns what would be wrong, such as `this.total` */
  check({ hasSkipped, hasCaughtUp, commits, own }: RerunMoment): string | undefined {
    if (this.#phase === 'starting')
      for (const [name, fingerprint] of this.#lacking) {
        const text = own.get(name);
        if (!hasSkipped || (text !== undefined && fingerprint === this.#fingerprint(text)))
          this.#forget(name);
      }
    if (this.#phase !== 'caught-up') {
      this.#hasMisread =
        !hasSkipped && [...this.#stale].some((name) => this.watch.firstUseOf(name) === 'read');
      this.#phase = hasCaughtUp ? 'caught-up' : 'replaying';
      if (hasCaughtUp) for (const name of this.#stale) if (!this.#lacking.has(name)) this.watch.remove(name);
    }
    for (const name of this.#lacking.keys()) {
      const use = this.watch.firstUseOf(name);
      if (use === 'written') this.#forget(name);
      else if (use === 'read' || commits) return `this.${name}`;
    }
    if (this.#isIncomplete && (hasSkipped || own.size > 0)) return 'state';
    const [changed] = own.keys();
    return this.#hasMisread && changed !== undefined ? `this.${changed}` : undefined;
  }

  #forget(name: string): void {
    this.#lacking.delete(name);
    if (!this.#stale.has(name)) this.watch.remove(name);
  }
}
