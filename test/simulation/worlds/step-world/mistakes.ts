// What handlers get wrong now and then. Their servers must reject it, and record none of it.
import { asDiagnosis } from '@rserpool/rpc-engine';
import type { Books, Job } from './books.ts';
import { CallError } from './library.ts';
import type { Call } from './library.ts';
import { codeOf, handlerFault } from './program.ts';

/** Begins the message of an exception that must leave its call unfinished. The caller checks that, so it is thrown as a diagnosis. */
export const keepsKeys = 'keeps its keys';

/** Begins the message of an exception that no caller may read. */
export const privateText = 'private';

/** No plain data, although JSON could express it. */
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

/** The mistakes of one run of a handler, and the checks that its server rejects them. */
export class Mistakes {
  readonly #books: Books;
  readonly #job: Job;
  /** The latest attempt of each step. Only its outcome can be recorded. */
  readonly #attempts = new Map<string, { isRejected: boolean }>();
  readonly #rejectedWords = new Set<number>();

  constructor(books: Books, job: Job) {
    this.#books = books;
    this.#job = job;
  }

  /** Runs an attempt of a step, which may return no plain data, throw no plain CallError, or start another step. */
  async attempt(call: Call, name: string, act: () => Promise<number>): Promise<unknown> {
    const attempt = { isRejected: false };
    this.#attempts.set(name, attempt);
    try {
      const value = await act();
      if (this.#occurs(0.01)) await this.#nest(call, name);
      const isIgnored = / (refund|audit)$/.test(name);
      if (!this.#occurs(isIgnored ? 0.3 : 0.03)) return value;
      attempt.isRejected = true;
      this.#note(isIgnored ? 'unserialisable results' : 'instances', name);
      return isIgnored ? { close: () => value } : new Amount(value);
    } catch (thrown) {
      if (codeOf(thrown) !== 'declined' || !this.#occurs(0.4)) throw thrown;
      attempt.isRejected = true;
      this.#note('special errors', name);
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
    this.#note('instances as parts', name);
    this.#rejectedWords.add(word);
    return new Amount(word);
  }

  onWord(name: string, word: number): void {
    if (this.#rejectedWords.has(word))
      this.#books.violation('only-plain-outcomes-are-recorded', this.#job, `'${name}' has the part ${word}`);
  }

  /** Sometimes fails after the last step, in a way that must not finish the call. */
  afterSteps(): void {
    if (!this.#occurs(0.1)) return;
    this.#books.count('late exceptions');
    this.#job.hasKeptKeys = true;
    throw this.#books.draw.oneOf<Error>(
      asDiagnosis(new SyntaxError(`${keepsKeys}: unexpected end of JSON input`)),
      new CallError(keepsKeys, 'its data cannot be sent', { data: new Amount(0) }),
    );
  }

  /** Tells the caller that an exception which ends a handler with steps must leave the call unfinished. */
  labelled(thrown: unknown): unknown {
    if (!(thrown instanceof Error) || thrown.message !== handlerFault) return thrown;
    this.#job.hasKeptKeys = true;
    return asDiagnosis(new Error(`${keepsKeys}: ${handlerFault}`));
  }

  async #nest(call: Call, outer: string): Promise<void> {
    const name = `${outer} inner`;
    this.#note('nested steps', name);
    await call.step(name, () => this.#books.violation('steps-do-not-nest', this.#job, `'${name}' starts`));
  }

  #occurs(probability: number): boolean {
    const { isDisturbed, draw } = this.#books;
    return isDisturbed && draw.chance(probability);
  }

  #note(kind: string, step: string): void {
    this.#books.count(kind);
    this.#job.rejectedSteps.add(step);
  }
}
