// What handlers get wrong now and then, where the two sets of rules differ. Released servers record it; those of `rserpool/rpc` must not.
import type { Books, Job } from './books.ts';
import { CallError } from './library.ts';
import type { Call } from './library.ts';
import { codeOf, handlerFault } from './program.ts';
import { hasRpc } from './rule-sets.ts';
import type { RuleSet } from './rule-sets.ts';

/** Begins the message of an exception that must leave its call unfinished. */
export const keepsKeys = 'keeps its keys';

/** A released server records its number. */
class Amount {
  readonly #cents: number;

  constructor(cents: number) {
    this.#cents = cents;
  }

  toJSON(): number {
    return this.#cents;
  }
}

class CardDeclined extends CallError {}

/** The mistakes of one run of a handler, and the checks that its server treats them as its rules say. */
export class Mistakes {
  readonly #books: Books;
  readonly #job: Job;
  readonly #rules: RuleSet;
  /** The latest attempt of each step. Only its outcome can be recorded. */
  readonly #attempts = new Map<string, { isRejected: boolean }>();
  readonly #rejectedWords = new Set<number>();

  constructor(books: Books, job: Job, rules: RuleSet) {
    this.#books = books;
    this.#job = job;
    this.#rules = rules;
  }

  /** Runs an attempt of a step, which may return no plain data, throw no plain CallError, or start another step. */
  async attempt(call: Call, name: string, act: () => Promise<number>): Promise<unknown> {
    const attempt = { isRejected: false };
    this.#attempts.set(name, attempt);
    try {
      const value = await act();
      if (this.#rules === 'rpc' && this.#occurs(0.01)) await this.#nest(call, name);
      const isIgnored = / (refund|audit)$/.test(name);
      if (!this.#occurs(isIgnored ? 0.3 : 0.03)) return value;
      attempt.isRejected = this.#note(isIgnored ? 'unserialisable results' : 'instances', name);
      return isIgnored ? { close: () => value } : new Amount(value);
    } catch (thrown) {
      if (codeOf(thrown) !== 'declined' || !this.#occurs(0.4)) throw thrown;
      attempt.isRejected = this.#note('special errors', name);
      throw this.#books.draw.oneOf(
        new CardDeclined('declined', name),
        Object.assign(new CallError('declined', name), { reason: 'expired' }),
        new CallError('declined', name, { data: new Amount(0) }),
      );
    }
  }

  /** The handler has got the result or the error of a step. */
  onOutcome(name: string): void {
    if (this.#attempts.get(name)?.isRejected === true)
      this.#books.violation('only-plain-outcomes-are-recorded', this.#job, `'${name}' has an outcome`);
  }

  /** @param word unique in its world */
  partOf(name: string, word: number): unknown {
    if (!this.#occurs(0.04)) return word;
    if (this.#note('instances as parts', name)) this.#rejectedWords.add(word);
    return new Amount(word);
  }

  onWord(name: string, word: number): void {
    if (this.#rejectedWords.has(word))
      this.#books.violation('only-plain-outcomes-are-recorded', this.#job, `'${name}' has the part ${word}`);
  }

  /** Sometimes fails after the last step, in a way that would finish the call at a released server. */
  afterSteps(): void {
    if (this.#rules !== 'rpc' || !this.#occurs(0.1)) return;
    this.#books.count('late exceptions');
    this.#job.hasKeptKeys = true;
    throw this.#books.draw.oneOf<Error>(
      new SyntaxError(`${keepsKeys}: unexpected end of JSON input`),
      new CallError(keepsKeys, 'its data cannot be sent', { data: new Amount(0) }),
    );
  }

  /** Tells the caller what the rules promise for an exception that ends a handler with steps. */
  labelled(thrown: unknown): unknown {
    if (this.#rules !== 'rpc' || !(thrown instanceof Error) || thrown.message !== handlerFault) return thrown;
    this.#job.hasKeptKeys = true;
    return new Error(`${keepsKeys}: ${handlerFault}`);
  }

  async #nest(call: Call, outer: string): Promise<void> {
    const name = `${outer} inner`;
    this.#note('nested steps', name);
    await call.step(name, () => this.#books.violation('steps-do-not-nest', this.#job, `'${name}' starts`));
  }

  #occurs(probability: number): boolean {
    const { mix, isDisturbed, draw } = this.#books;
    return hasRpc(mix) && isDisturbed && draw.chance(probability);
  }

  /** @returns whether the server must reject the mistake */
  #note(kind: string, step: string): boolean {
    this.#books.count(`${kind} at ${this.#rules}`);
    if (this.#rules === 'rpc') this.#job.rejectedSteps.add(step);
    return this.#rules === 'rpc';
  }
}
