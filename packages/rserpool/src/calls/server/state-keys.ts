import { hash } from 'node:crypto';
import type { CallServer, StateKey, StateSealing } from '@rserpool/core';
import { poolHandle } from '@rserpool/wire';
import type { PoolHandle } from '@rserpool/wire';
import { withEnvironment } from '../../options/environment.ts';
import type { Log } from '../../log.ts';
import { cookieSeal } from '../../server/pool-element-options.ts';
import { ErrorCode, RSerPoolError } from '../../rserpool-error.ts';
import { credentialStateKey } from '../../security/credential-files.ts';
import { readVariable } from '../../options/variables.ts';
import type { ServeOptions } from './serve-options.ts';

/** The fingerprint of a pool without a key. */
export const noKey = 'none';

/** Calls without a state make the keys of their journals from `bytes`. */
type Key = StateKey & { readonly bytes: Uint8Array };
type Keys = readonly [Key, ...Key[]];

/** The keys of a server: those of its option, or else of RSERPOOL_KEY, or else of its credential. */
export class StateKeys implements StateSealing {
  readonly poolHandle: PoolHandle;
  readonly maxTokenAgeMs: number;
  readonly wallClockMs = (): number => Date.now();
  /** They are told when the keys change. */
  readonly servers = new Set<CallServer>();
  keys: Keys;
  readonly #followsCredential: boolean;

  /** @throws RSerPoolError invalid-argument */
  constructor(pool: string, options: ServeOptions<object, unknown>) {
    const { key = options.environment === false ? '' : (readVariable('key') ?? '') } = options;
    this.poolHandle = poolHandle(pool);
    this.maxTokenAgeMs = options.maxTokenAgeMs ?? Infinity;
    this.#followsCredential = key === '';
    this.keys = stateKeys(key || (credentialStateKey(withEnvironment(options)) ?? ''));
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

/**
 * Reads keys as people paste them: in quotes, with spaces, or one a line.
 * @param text empty for a key that everybody knows
 * @throws RSerPoolError invalid-argument, without any of the text
 */
export function stateKeys(text: string): Keys {
  if (text === '') return [stateKey(new Uint8Array(32), 0, noKey)];
  const [first = '', ...others] = text.split(/[\s,;'"]+/).filter((part) => part !== '');
  return [parsedKey(first), ...others.map(parsedKey)];
}

function parsedKey(text: string): Key {
  const hex = text.replace(/^0x/i, '');
  if (!/^[0-9a-f]{64}$/i.test(hex)) {
    const got = hex.length === 64 ? 'other characters among them' : `${hex.length} characters`;
    const message = `key: expected 64 hexadecimal digits, as 'openssl rand -hex 32' prints them, got ${got}`;
    throw new RSerPoolError(ErrorCode.invalidArgument, message);
  }
  const key = new Uint8Array(Buffer.from(hex, 'hex'));
  const sum = hash('sha256', key, 'buffer');
  return stateKey(key, sum.readUInt8(), sum.toString('hex', 0, 8));
}

function stateKey(key: Uint8Array, id: number, fingerprint: string): Key {
  return {
    fingerprint,
    bytes: key,
    seal: cookieSeal({ keys: new Map([[id, key]]), sealingKeyId: id, encrypt: true }),
  };
}

export function digest(data: Uint8Array | string): string {
  return hash('sha256', data, 'base64url');
}

/** A key that everybody knows will do on loopback: others on this machine could register servers of their own anyway. */
export function guardKeyless(pool: string, isOnlyHere: boolean, log: Log): void {
  if (!isOnlyHere)
    throw new RSerPoolError(
      ErrorCode.invalidArgument,
      `key: pool '${pool}' encrypts the session state and journals that its clients hold, so all its servers need the same secret key. Make one with 'openssl rand -hex 32', and set RSERPOOL_KEY to it`,
    );
  log('info', 'no key', {
    text: 'Without a state key, clients can read and forge session state. Set RSERPOOL_KEY before you deploy.',
    pool,
  });
}
