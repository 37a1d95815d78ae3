// The option `cookies` with keys by their id.
import { SealedCookies } from '@rserpool/pool-engine';
import type { CookieSeal, SealedCookiesOptions } from '@rserpool/pool-engine';
import { messageOf } from '@rserpool/runtime';
import { check, integer, milliseconds, optionSet } from '../options/check-options.ts';
import type { Check } from '../options/check-options.ts';
import { ErrorCode, RSerPoolError } from '../rserpool-error.ts';
import { nodeCookieCrypto } from './node-cookie-crypto.ts';

/** Keys that encrypt state cookies. All elements of a pool need the same keys. */
export type CookieKeys = Pick<SealedCookiesOptions, 'keys' | 'sealingKeyId' | 'maxAgeMs'>;

export const cookieKeysCheck: Check = optionSet<CookieKeys>(
  {
    keys: check('a Map of keys by their id', (value) => value instanceof Map),
    sealingKeyId: integer(0, 255),
    maxAgeMs: milliseconds,
  },
  ['keys', 'sealingKeyId'],
);

/** @throws RSerPoolError invalid-argument for unusable keys */
export function cookieSeal(keys: CookieKeys): CookieSeal {
  try {
    return new SealedCookies({ ...keys, crypto: nodeCookieCrypto, wallClockMs: () => Date.now() });
  } catch (cause) {
    throw new RSerPoolError(ErrorCode.invalidArgument, `cookies: ${messageOf(cause)}`, { cause });
  }
}
