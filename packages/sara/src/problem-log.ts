import type { Log } from '@rserpool/pool';
import { messageOf } from '@rserpool/runtime';

/** Logs the failures of something that is tried again and again: each cause once, and the first success afterwards. */
export class ProblemLog {
  readonly #log: Log;
  readonly #task: string;
  #problem: string | undefined;

  /** @param task completes "cannot …" and "can … again" */
  constructor(log: Log, task: string) {
    this.#log = log;
    this.#task = task;
  }

  /** The cause of the last failure; undefined after a success. */
  get problem(): string | undefined {
    return this.#problem;
  }

  onFailure(cause: unknown): void {
    const text = messageOf(cause);
    if (text !== this.#problem) this.#log('warn', `cannot ${this.#task}`, { text });
    this.#problem = text;
  }

  onSuccess(): void {
    if (this.#problem !== undefined) this.#log('info', `can ${this.#task} again`, {});
    this.#problem = undefined;
  }
}
