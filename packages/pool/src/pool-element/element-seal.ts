import type { CookieSeal, Host } from '@rserpool/pool-engine';
import { stateKeys } from './state-key-text.ts';
import { cookieSeal } from './pool-element-options.ts';
import type { PoolElementOptions } from './pool-element-options.ts';
import type { Network } from '../network/network.ts';

type Seals = readonly [CookieSeal, ...CookieSeal[]];

/** Protects an element's cookies as its option says, or else with the state key of its credential. @throws RSerPoolError invalid-argument */
export function elementSeal(options: PoolElementOptions, { security, host }: Network): CookieSeal {
  const { cookies, environment, pool } = options;
  if (typeof cookies === 'function') return renewedSeal(cookies, (keys) => [cookieSeal(keys)]);
  if (cookies !== undefined) return cookieSeal(cookies);
  if (security.stateKey === undefined) {
    const ignoresKey = environment !== false && Boolean(process.env['RSERPOOL_KEY']);
    return ignoresKey ? plainSealWithWarning(host, pool) : cookieSeal();
  }
  return renewedSeal(
    () => String(security.stateKey),
    (text) => {
      const [first, ...others] = stateKeys(text);
      return [first.seal, ...others.map(({ seal }) => seal)];
    },
  );
}

/** Warns at the first cookie. Using the key instead would refuse the plain cookies of running sessions during a deploy. */
function plainSealWithWarning(host: Host, pool: string): CookieSeal {
  const plain = cookieSeal();
  const text =
    "RSERPOOL_KEY applies only to RPC, so clients can read and forge this server's state; give it a credential, or the option 'cookies' (--cookie-keys)";
  let hasWarned = false;
  return {
    ...plain,
    seal(...cookie) {
      if (!hasWarned) host.log('warn', 'state key ignored', { text, pool });
      hasWarned = true;
      return plain.seal(...cookie);
    },
  };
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
