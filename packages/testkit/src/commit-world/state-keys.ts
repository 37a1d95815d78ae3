import { SealedCookies } from '@rserpool/pool-engine';
import type { CookieOrigin, CookieSeal } from '@rserpool/pool-engine';
import { nodeCookieCrypto } from '@rserpool/pool';
import { poolHandle } from '@rserpool/wire';
import { decode } from './chain.ts';
import type { Chain } from './chain.ts';

export const sourcePool = 'sources';

/** How servers get the keys of a rotation's next step. With 'reload-same-id', all keys have one id, as those of credentials can. */
export type KeyDelivery = 'reload' | 'reload-same-id' | 'restart';

/** One step of a rotation. Keys are numbered from 0. */
export interface KeyStep {
  readonly sealing: number;
  readonly accepted: readonly number[];
}

export interface CookieContent {
  readonly key: number;
  readonly chain: Chain;
  readonly origin: CookieOrigin | undefined;
}

/** All state keys that a world ever has. It makes the servers' seals, and opens cookies for the oracle. */
export class StateKeys {
  readonly delivery: KeyDelivery;
  readonly #wallClockMs: () => number;
  readonly #seals: CookieSeal[] = [];

  constructor(delivery: KeyDelivery, nowMs: () => number) {
    this.delivery = delivery;
    this.#wallClockMs = () => Math.floor(nowMs());
  }

  /** @param stepOf returns the step that a server has; only with 'restart' does it never change */
  sealFor(stepOf: () => KeyStep): CookieSeal {
    if (this.delivery === 'restart') return this.#newSeal(stepOf());
    const current = (): CookieSeal => this.#sealOf(stepOf().sealing);
    return {
      current,
      seal: (state, pool, order) => current().seal(state, pool, order),
      open: (cookie, pool) =>
        stepOf()
          .accepted.map((key) => this.#sealOf(key).open(cookie, pool))
          .find(({ ok }) => ok) ?? { ok: false, reason: 'unknown-key' },
    };
  }

  /** @returns undefined if no key up to `newestKey` opens it */
  open(
    cookie: Uint8Array,
    newestKey: number,
  ): (Omit<CookieContent, 'chain'> & { readonly state: Uint8Array }) | undefined {
    for (let key = newestKey; key >= 0; key--) {
      const opened = this.#sealOf(key).open(cookie, poolHandle(sourcePool));
      if (opened.ok) return { key, state: opened.state, origin: opened.origin };
    }
    return undefined;
  }

  /** As `open`, for a state that is a chain. */
  read(cookie: Uint8Array, newestKey: number): CookieContent | undefined {
    const opened = this.open(cookie, newestKey);
    return opened && { key: opened.key, chain: decode(opened.state) as Chain, origin: opened.origin };
  }

  #sealOf(key: number): CookieSeal {
    return (this.#seals[key] ??= this.#newSeal({ sealing: key, accepted: [key] }));
  }

  /** Its salts are zero, so that a seed always gives the same bytes. */
  #newSeal({ sealing, accepted }: KeyStep): CookieSeal {
    const idOf = (key: number): number => (this.delivery === 'reload-same-id' ? 7 : key);
    return new SealedCookies({
      crypto: { ...nodeCookieCrypto, randomBytes: (lengthBytes) => new Uint8Array(lengthBytes) },
      keys: new Map(accepted.map((key) => [idOf(key), new Uint8Array(32).fill(key + 1)])),
      sealingKeyId: idOf(sealing),
      wallClockMs: this.#wallClockMs,
    });
  }
}
