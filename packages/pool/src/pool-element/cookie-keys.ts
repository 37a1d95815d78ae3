// The option `cookies` with keys by their id.
import { SealedCookies } from '@rserpool/pool-engine';
import type { CookieSeal, SealedCookiesOptions } from '@rserpool/pool-engine';
import { messageOf } from '@rserpool/runtime';
import { check, flag, integer, milliseconds, optionSet } from '../options/check-options.ts';
import type { Check } from '../options/check-options.ts';
import { ErrorCode, RSerPoolError } from '../rserpool-error.ts';
import { nodeCookieCrypto } from './node-cookie-crypto.ts';

/** Keys that encrypt state cookies. All elements of a pool need the same keys. */
export interface CookieKeys extends Pick<SealedCookiesOptions, 'keys' | 'sealingKeyId' | 'maxAgeMs'> {
  /** Cookies are always encrypted, so `true` has no effect, and `false` is an error. @hidden */
  readonly encrypt?: boolean;
}

export const cookieKeysCheck: Check = optionSet<CookieKeys>(
  {
    keys: check('a Map of keys by their id', (value) => value instanceof Map),
    sealingKeyId: integer(0, 255),
    encrypt: (value, what) => {
      if (value !== false) return flag(value, what);
      const text = `${what}: false was removed in 1.0, because cookies are always encrypted. Remove it; signed cookies and tokens still open. To let clients read some of their state, save it in parts.`;
      throw new RSerPoolError(ErrorCode.invalidArgument, text);
    },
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
