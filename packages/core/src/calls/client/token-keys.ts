import { historyNameOf, tokenNameOf } from '../history-name.ts';
import type { CallQueue } from './call-queue.ts';

/**
 * Makes the idempotency keys of a session that has a token, so that each holder of the token makes the same keys for the same calls. A key is
 * a name and a count, to which the server adds method and input.
 *
 * The name is that of the session's history, which servers move on after each call with an effect. A token of version 2 has no history. Its
 * own name stands in, and every call counts, as when it was first tried.
 */
export class TokenKeys {
  /** A key depends on the answers to the calls before it. */
  readonly followsHistory: boolean;
  #name: string;
  /** Keys of this name up to this count are used up. */
  #count = 0;
  #calls = 0;

  constructor(token: Uint8Array) {
    const history = historyNameOf(token);
    this.followsHistory = history !== undefined;
    this.#name = history ?? tokenNameOf(token);
  }

  /** The name of the history, if the token has one. */
  get history(): string | undefined {
    return this.followsHistory ? this.#name : undefined;
  }

  /** Keys that were made since the token. */
  get calls(): number {
    return this.#calls;
  }

  /** Streams that are running have not moved the history yet, so one of the same method needs another count. */
  next(method: string, calls: Pick<CallQueue, 'sent'>): string {
    const running = this.followsHistory ? calls.sent.filter((call) => call.method === method) : [];
    let count = this.#count + 1;
    while (running.some(({ key }) => key === `${this.#name}/${count}`)) count++;
    this.#calls++;
    return `${this.#name}/${count}`;
  }

  /** A call goes to a server. @param movesHistory that server will say whether the call has had an effect */
  onSent(key: string, movesHistory: boolean): void {
    if ((movesHistory && this.followsHistory) || !key.startsWith(`${this.#name}/`)) return;
    this.#count = Math.max(this.#count, Number(key.slice(this.#name.length + 1)));
  }

  onHistory(name: string): void {
    if (!this.followsHistory) return;
    this.#name = name;
    this.#count = 0;
  }
}
