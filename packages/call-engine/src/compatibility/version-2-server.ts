import type { CallReply, Received } from '../call-messages.ts';
import type { ServerDialect } from '../client/dialect.ts';
import type { TokenKeys } from '../client/token-keys.ts';
import { sessionKeyMark, tokenNameOf } from '../history-name.ts';
import { canonicalForm, sortedForm } from '../values.ts';
import type { EncodedValue } from '../values.ts';

/** Makes a server of version 2 look like a later one. Where it says nothing, the client assumes the worst. */
export function version2Server(later: ServerDialect): ServerDialect {
  return {
    ...later,
    welcome: later.welcome && { ...later.welcome, hasOnce: true },
    keyOrder: 'kept',
    movesHistory: false,
    read: withEffect,
  };
}

export function withEffect(reply: Received<CallReply>): Received<CallReply> {
  const { head } = reply;
  return head.type === 'result' || head.type === 'error'
    ? { ...reply, head: { ...head, effect: true } }
    : reply;
}

/** Whether such a server makes the same key for a call with the order `sorted`. */
export function hasSameKeyInVersion2(key: string | undefined, input: EncodedValue): boolean {
  return key?.startsWith(sessionKeyMark) !== true && sortedForm(input) === canonicalForm(input);
}

/** A token of version 2 has no history. Its own name stands in, and every call counts. */
export class Version2TokenKeys implements TokenKeys {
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
