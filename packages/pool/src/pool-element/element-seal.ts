import type { CookieSeal } from '@rserpool/core';
import { stateKeys } from './state-key-text.ts';
import { cookieSeal } from './pool-element-options.ts';
import type { PoolElementOptions } from './pool-element-options.ts';
import type { Security } from '../security/security.ts';

type Seals = readonly [CookieSeal, ...CookieSeal[]];

/** Protects an element's cookies as its option says, or else with the state key of its credential. @throws RSerPoolError invalid-argument */
export function elementSeal(cookies: PoolElementOptions['cookies'], security: Security): CookieSeal {
  if (typeof cookies === 'function') return renewedSeal(cookies, (keys) => [cookieSeal(keys)]);
  if (cookies !== undefined || security.stateKey === undefined) return cookieSeal(cookies);
  return renewedSeal(
    () => String(security.stateKey),
    (text) => {
      const [first, ...others] = stateKeys(text);
      return [first.seal, ...others.map(({ seal }) => seal)];
    },
  );
}

/** Follows keys that change, also in open sessions. The first seal seals, and all open. */
function renewedSeal<Keys>(keysNow: () => Keys, sealsOf: (keys: Keys) => Seals): CookieSeal {
  let keys = keysNow();
  let seals = sealsOf(keys);
  const current = (): Seals => {
    const now = keysNow();
    if (now !== keys) [keys, seals] = [now, sealsOf(now)];
    return seals;
  };
  return {
    current: () => current()[0],
    seal: (state, pool, order) => current()[0].seal(state, pool, order),
    open: (cookie, pool) => {
      const [first, ...others] = current();
      return others.reduce(
        (opened, seal) => {
          if (opened.ok) return opened;
          const next = seal.open(cookie, pool);
          return !next.ok && next.reason === 'unknown-key' ? opened : next;
        },
        first.open(cookie, pool),
      );
    },
  };
}
