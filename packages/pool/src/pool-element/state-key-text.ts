import { hash } from 'node:crypto';
import type { CookieSeal } from '@rserpool/pool-engine';
import { ErrorCode, RSerPoolError } from '../rserpool-error.ts';
import { cookieSeal } from './cookie-keys.ts';

/** The fingerprint of a pool without a key, and the word for that key in a key list. */
export const noKey = 'none';

interface Key {
  /** Tells the key from others, and reveals nothing about it. */
  readonly fingerprint: string;
  readonly bytes: Uint8Array;
  readonly seal: CookieSeal;
}

/** The first key seals, and all open. */
export type Keys = readonly [Key, ...Key[]];

/**
 * Reads keys as people paste them: in quotes, with spaces, or one a line.
 * After the first key, `none` opens what a server without a key has sealed.
 * @param text empty for a key that everybody knows
 * @throws RSerPoolError invalid-argument, without any of the text
 */
export function stateKeys(text: string): Keys {
  if (text === '') return [wellKnownKey()];
  const [first = '', ...others] = text.split(/[\s,;'"]+/).filter((part) => part !== '');
  if (first === noKey) {
    const message =
      "key: 'none' cannot be the first or only key, because the first key encrypts. Make a key with 'openssl rand -hex 32', and list it first: 'KEY,none'.";
    throw new RSerPoolError(ErrorCode.invalidArgument, message);
  }
  return [parsedKey(first), ...others.map((part) => (part === noKey ? wellKnownKey() : parsedKey(part)))];
}

/** Stored tokens that were sealed without a state key have these bytes and this id. */
function wellKnownKey(): Key {
  return stateKey(new Uint8Array(32), 0, noKey);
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
    seal: cookieSeal({ keys: new Map([[id, key]]), sealingKeyId: id }),
  };
}
