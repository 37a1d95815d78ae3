// Where a server finds its state keys, for the message API and for RPC.
import type { OrUndefined } from '../options/check-options.ts';
import { withEnvironment } from '../options/environment.ts';
import { misspeltVariableTexts, warnAboutMisspeltVariables } from '../options/misspelt-variables.ts';
import { readVariable } from '../options/variables.ts';
import type { NetworkOptions } from '../network/network.ts';
import { credentialStateKey, whyNoStateKey } from '../security/credential-files.ts';
import { noKey, stateKeys } from './state-key-text.ts';
import type { Keys } from './state-key-text.ts';

export const makeKeyAdvice = "Make one with 'openssl rand -hex 32', and set RSERPOOL_KEY to it";

/**
 * Which key encrypts if a server has both RSERPOOL_KEY and a credential. The two APIs differ, and neither can change: in a
 * rolling upgrade, the servers that still run must open the new cookies.
 *
 * - `variable`: the credential's keys are not used.
 * - `credential`: the variable's keys only decrypt.
 */
type Precedence = 'variable' | 'credential';

/** The keys of the option `key`, or else those of RSERPOOL_KEY and the credential. */
export class StateKeySource {
  /** The same object until the keys change. */
  keys: Keys;
  /** Of the option or the variable; empty if there is neither. */
  readonly #fixedText: string;
  #credentialText: string;
  readonly #followsCredential: boolean;
  readonly #readsEnvironment: boolean;
  /** The folder in which the keys were looked for. */
  readonly #credential: string | undefined;

  /** @throws RSerPoolError invalid-argument */
  constructor(options: OrUndefined<NetworkOptions & { readonly key?: string }>, precedence: Precedence) {
    this.#readsEnvironment = options.environment !== false;
    this.#fixedText = options.key ?? (this.#readsEnvironment ? readVariable('key') : undefined) ?? '';
    this.#followsCredential =
      precedence === 'credential' ? options.key === undefined : this.#fixedText === '';
    if (this.#fixedText === '' && this.#readsEnvironment) warnAboutMisspeltVariables(['key']);
    this.#credential = this.#followsCredential ? withEnvironment(options).credential : undefined;
    this.#credentialText = credentialStateKey({ credential: this.#credential }) ?? '';
    this.keys = this.#keysWith(this.#credentialText);
  }

  /** What to do if there is no key. It can name a folder, so it is not for clients. */
  get advice(): string {
    if (this.#credential !== undefined)
      return `It has none, because ${whyNoStateKey(this.#credential)}. With your own certificates, set RSERPOOL_KEY instead`;
    // An uncaught error ends the process before Node has printed the warning about such a variable.
    const [misspelling] = this.#readsEnvironment ? misspeltVariableTexts(['key', 'credential']) : [];
    return misspelling === undefined ? makeKeyAdvice : `It has none, and ${misspelling}`;
  }

  get isKeyless(): boolean {
    return this.keys[0].fingerprint === noKey;
  }

  /** Whether the list has the word `none` behind a key. */
  get listsNoKey(): boolean {
    return this.keys.slice(1).some(({ fingerprint }) => fingerprint === noKey);
  }

  /**
   * Takes the credential's present keys. A file that is being written may be empty.
   * @returns whether the keys have changed
   * @throws RSerPoolError invalid-argument
   */
  renew(credentialText: string): boolean {
    if (!this.#followsCredential || credentialText === '' || credentialText === this.#credentialText)
      return false;
    this.keys = this.#keysWith(credentialText);
    this.#credentialText = credentialText;
    return true;
  }

  #keysWith(credentialText: string): Keys {
    return stateKeys([credentialText, this.#fixedText].filter((text) => text !== '').join(','));
  }
}
