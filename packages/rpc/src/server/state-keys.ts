import { hash } from 'node:crypto';
import type { CallServer, StateSealing } from '@rserpool/rpc-engine';
import { ErrorCode, RSerPoolError } from '@rserpool/pool';
import {
  consoleLog,
  credentialStateKey,
  guardedLog,
  misspeltVariableTexts,
  noKey,
  readVariable,
  stateKeys,
  warnAboutMisspeltVariables,
  whyNoStateKey,
  withEnvironment,
} from '@rserpool/pool/internal';
import type { Keys } from '@rserpool/pool/internal';
import { poolHandle } from '@rserpool/wire';
import type { PoolHandle } from '@rserpool/wire';
import type { ServeOptions } from './serve-options.ts';

export const makeKeyAdvice = "Make one with 'openssl rand -hex 32', and set RSERPOOL_KEY to it";

/** The keys of a server: those of its option, or else of RSERPOOL_KEY, or else of its credential. */
export class StateKeys implements StateSealing {
  readonly poolHandle: PoolHandle;
  readonly maxTokenAgeMs: number;
  readonly wallClockMs = (): number => Date.now();
  /** They are told when the keys change. */
  readonly servers = new Set<CallServer>();
  keys: Keys;
  readonly #followsCredential: boolean;
  readonly #readsEnvironment: boolean;
  /** The folder in which the keys were looked for. */
  readonly #credential: string | undefined;

  /** @throws RSerPoolError invalid-argument */
  constructor(pool: string, options: Omit<ServeOptions<object, unknown>, 'methods'>) {
    const { key = options.environment === false ? '' : (readVariable('key') ?? '') } = options;
    this.poolHandle = poolHandle(pool);
    this.maxTokenAgeMs = options.maxTokenAgeMs ?? Infinity;
    this.#followsCredential = key === '';
    this.#readsEnvironment = options.environment !== false;
    if (key === '' && this.#readsEnvironment) warnAboutMisspeltVariables(['key']);
    this.#credential = key === '' ? withEnvironment(options).credential : undefined;
    this.keys = stateKeys(key || (credentialStateKey({ credential: this.#credential }) ?? ''));
    if (this.keys.slice(1).some(({ fingerprint }) => fingerprint === noKey))
      guardedLog(options.log ?? consoleLog)('warn', 'keyless tokens accepted', {
        text: "The key list has 'none', so anybody can forge session tokens and journals. Remove it once the tokens that were made without a key have been saved again.",
        pool,
      });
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

  /** The credential has changed. A file that is being written may be empty. @throws RSerPoolError invalid-argument */
  renew(text: string): void {
    if (!this.#followsCredential || text === '') return;
    this.keys = stateKeys(text);
    for (const server of this.servers) server.onNewKeys();
  }
}

export function digest(data: Uint8Array | string): string {
  return hash('sha256', data, 'base64url');
}

export function missingKeyError(pool: string, advice = makeKeyAdvice): RSerPoolError {
  return new RSerPoolError(
    ErrorCode.invalidArgument,
    `key: pool '${pool}' encrypts the session state and journals that its clients hold, so all its servers need the same secret key. ${advice}`,
  );
}
