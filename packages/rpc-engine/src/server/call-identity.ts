import { concatenate, encodeUtf8 } from '@rserpool/pool-engine/internal';
import type { CallHead } from '../call-messages.ts';
import { isKeyOfToken, stepKeyMark } from '../history-name.ts';
import { bytesOf, sortedForm } from '../values.ts';
import type { EncodedValue } from '../values.ts';
import { keyEntryOf } from './finished-keys.ts';
import type { KeyScheme } from './key-scheme.ts';
import type { Digest } from './server-options.ts';
import type { SessionHistory } from './session-history.ts';

export interface IdentityParts {
  readonly head: CallHead;
  readonly input: EncodedValue;
  readonly scheme: KeyScheme;
  readonly clientName: string;
  readonly digest: Digest;
  readonly history: SessionHistory | undefined;
}

/** The idempotency key of a call, and its place in the history of its session. */
export class CallIdentity {
  readonly #parts: IdentityParts;
  #key: string | undefined;
  /** That of the unfinished call which it continues. */
  #adoptedKey: string | undefined;
  #owner: string | undefined;
  /** The handler has read the key. */
  #isKeyRead = false;
  /** Of the parts of an upload. */
  #uploadDigest = '';

  constructor(parts: IdentityParts) {
    this.#parts = parts;
  }

  /** Its key was made, for the handler or for its steps. */
  get isKeyUsed(): boolean {
    return this.#key !== undefined;
  }

  /** It may have done something outside of the state under its key, so a later call of the same kind needs another. */
  get hasOutsideEffect(): boolean {
    return this.#isKeyRead;
  }

  get input(): EncodedValue {
    return this.#parts.input;
  }

  get inputDigest(): string {
    return this.#parts.digest(bytesOf(sortedForm(this.input)));
  }

  /** Of the key that its caller or its parent has chosen. */
  get nameDigest(): string | undefined {
    const { head, digest } = this.#parts;
    return head.key === undefined || isKeyOfToken(head.key) ? undefined : digest(encodeUtf8(head.key));
  }

  /** A step makes it, and repeats it if the step is retried. */
  get hasParent(): boolean {
    const { hasParent, key } = this.#parts.head;
    return hasParent === true || key?.startsWith(stepKeyMark) === true;
  }

  /** What a state remembers of the call if it succeeds. Undefined unless its caller or its parent has chosen its key. */
  get keyEntry(): string | undefined {
    const { head, digest } = this.#parts;
    const key = head.ownerKey ?? head.key;
    if (key === undefined || isKeyOfToken(key)) return undefined;
    return keyEntryOf(digest, key, head.method, () => this.inputDigest);
  }

  /** It continues an unfinished call. */
  adopt(key: string): void {
    this.#key = this.#adoptedKey = key;
    this.#isKeyRead = true;
  }

  /** The digest of its owner, which goes into its key. */
  get owner(): string | undefined {
    return this.#owner;
  }

  set owner(owner: string | undefined) {
    this.#owner = owner;
    this.#key = this.#adoptedKey;
  }

  readKey(): string {
    this.#isKeyRead = true;
    return (this.#key ??= this.keyFor(this.#owner));
  }

  /** Without the input, a caller could go back to an older state and use the key of a small payment for a large one. */
  keyFor(owner: string | undefined): string {
    const { head, input, clientName, digest, scheme } = this.#parts;
    const { id, repeats = id, method } = head;
    const names = scheme.name === undefined ? [clientName, repeats, method] : [scheme.name, method];
    const name = JSON.stringify(owner === undefined ? names : [names, owner]);
    return digest(concatenate(encodeUtf8(name), bytesOf(scheme.formOf(input))));
  }

  onPart(part: EncodedValue): void {
    const { digest, history, head } = this.#parts;
    if (history !== undefined && head.key !== undefined)
      this.#uploadDigest = digest(concatenate(encodeUtf8(this.#uploadDigest), bytesOf(sortedForm(part))));
  }

  /**
   * Adds the call to the history. It takes the place of its own last entry, so it does not matter how many tries it had.
   * @param event what has become of it
   * @param last the history's name before that entry, and after it
   * @returns the same for this entry
   */
  record(event: readonly unknown[], [before, after]: readonly string[] = []): readonly string[] {
    const { history, head, input } = this.#parts;
    if (history === undefined) return [];
    const from = after === history.name ? (before ?? after) : history.name;
    history.advance([head.method, this.#uploadDigest, ...event], sortedForm(input), from);
    return [from, history.name];
  }
}
