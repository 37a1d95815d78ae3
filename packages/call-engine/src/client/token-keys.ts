import { callVersion, versionWith } from '../call-versions.ts';
import { Version2TokenKeys } from '../compatibility/version-2-server.ts';
import { historyNameOf } from '../history-name.ts';
import type { KeyOrder } from '../server/key-scheme.ts';
import type { CallQueue } from './call-queue.ts';
import type { SavedSession } from './held-state.ts';

/**
 * Makes the idempotency keys of a session that has a token, so that each holder of the token makes the same keys for the same calls. A key is
 * a name and a count, to which the server adds method and input.
 */
export interface TokenKeys {
  /** Default: that of the call's first server. */
  readonly order?: KeyOrder;
  /** The name of the history, if keys depend on the answers to earlier calls. */
  readonly history: string | undefined;
  /** Keys that were made since the token. */
  readonly calls: number;
  next(method: string, calls: Pick<CallQueue, 'sent'>): string;
  /** A call goes to a server. @param movesHistory that server will say whether the call has had an effect */
  onSent(key: string, movesHistory: boolean): void;
  onHistory?(name: string): void;
}

/** @param maxVersion the client's */
export function keysOfToken({ cookie: token, since }: SavedSession, maxVersion = callVersion): TokenKeys {
  const history = maxVersion < versionWith.checkpoints ? undefined : (since?.history ?? historyNameOf(token));
  return history === undefined ? new Version2TokenKeys(token) : new HistoryKeys(history);
}

/** The name is that of the session's history, which servers move on after each call with an effect. */
class HistoryKeys implements TokenKeys {
  history: string;
  calls = 0;
  /** Keys of this name up to this count are used up. */
  #count = 0;

  constructor(history: string) {
    this.history = history;
  }

  /** Streams that are running have not moved the history yet, so one of the same method needs another count. */
  next(method: string, calls: Pick<CallQueue, 'sent'>): string {
    const running = calls.sent.filter((call) => call.method === method);
    let count = this.#count + 1;
    while (running.some(({ key }) => key === `${this.history}/${count}`)) count++;
    this.calls++;
    return `${this.history}/${count}`;
  }

  onSent(key: string, movesHistory: boolean): void {
    if (movesHistory || !key.startsWith(`${this.history}/`)) return;
    this.#count = Math.max(this.#count, Number(key.slice(this.history.length + 1)));
  }

  onHistory(name: string): void {
    this.history = name;
    this.#count = 0;
  }
}
