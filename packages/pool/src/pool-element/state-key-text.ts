import { hash } from 'node:crypto';
import type { CookieSeal } from '@rserpool/core';
import { ErrorCode, RSerPoolError } from '../rserpool-error.ts';
import { cookieSeal } from './pool-element-options.ts';

/** The fingerprint of a pool without a key. */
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
