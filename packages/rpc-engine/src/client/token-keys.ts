import { historyNameOf, tokenNameOf } from '../history-name.ts';
import type { CallQueue } from './call-queue.ts';
import type { SavedSession } from './held-state.ts';

/** Whether the order of an input's properties goes into a key. */
export type KeyOrder = 'kept' | 'sorted';

/**
 * Makes the idempotency keys of a session that has a token, so that each holder of the token makes the same keys for the same calls. A key is
 * a name and a count, to which the server adds method and input.
 */
export interface TokenKeys {
  readonly order: KeyOrder;
  /** The name of the history, if keys depend on the answers to earlier calls. */
  readonly history: string | undefined;
  /** Keys that were made since the token. */
  readonly calls: number;
  next(method: string, calls: Pick<CallQueue, 'sent'>): string;
  /** A call goes to a server. */
  onSent?(key: string): void;
  onHistory?(name: string): void;
}

export function keysOfToken({ cookie: token, since }: SavedSession): TokenKeys {
  const history = since?.history ?? historyNameOf(token);
  return history === undefined ? new Version2TokenKeys(token) : new HistoryKeys(history);
}

/** The name is that of the session's history, which servers move on after each call with an effect. */
class HistoryKeys implements TokenKeys {
  readonly order = 'sorted';
  history: string;
  calls = 0;

  constructor(history: string) {
    this.history = history;
  }

  /** Streams that are running have not moved the history yet, so one of the same method needs another count. */
  next(method: string, calls: Pick<CallQueue, 'sent'>): string {
    const running = calls.sent.filter((call) => call.method === method);
    let count = 1;
    while (running.some(({ key }) => key === `${this.history}/${count}`)) count++;
    this.calls++;
    return `${this.history}/${count}`;
  }

  onHistory(name: string): void {
    this.history = name;
  }
}

/** A stored token of version 2 has no history. Its own name stands in, and every call counts. */
class Version2TokenKeys implements TokenKeys {
  readonly order = 'kept';
  readonly history = undefined;
  calls = 0;
  readonly #name: string;
  #count = 0;

  constructor(token: Uint8Array) {
    this.#name = tokenNameOf(token);
  }

  next(): string {
    this.calls++;
    return `${this.#name}/${this.#count + 1}`;
  }

  onSent(key: string): void {
    if (key.startsWith(`${this.#name}/`))
      this.#count = Math.max(this.#count, Number(key.slice(this.#name.length + 1)));
  }
}
