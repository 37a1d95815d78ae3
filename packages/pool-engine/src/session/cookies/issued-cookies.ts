import type { PoolHandle } from '@rserpool/wire';
import type { Host } from '../../port/host.ts';
import { TransportError } from '../../port/transport-error.ts';
import { ChangeBudget } from './change-budget.ts';
import { maxCookieBytes, wholeCookie } from './cookie-seal.ts';
import type { CookieOrder, CookieSeal, StateParts } from './cookie-seal.ts';
import { joinedHeaderBytes, nameOf, sameBytes } from './sealed-cookie-format.ts';

/** The last cookie with a whole state. */
interface Whole {
  readonly name: Uint8Array;
  readonly sizeBytes: number;
  /** A change fits only if the same key seals it. */
  readonly seal: CookieSeal;
  readonly parts: Omit<StateParts, 'public'> | undefined;
}

export function randomSessionId(host: Host): bigint {
  return (BigInt(host.randomUint32()) << 32n) | BigInt(host.randomUint32());
}

/** Seals the cookies that an element sends in one session. Each method returns undefined if its cookie would not fit. */
export class IssuedCookies {
  /** Of the last cookie that was sealed or restored. */
  order: CookieOrder;
  readonly #seal: CookieSeal;
  readonly #poolHandle: PoolHandle;
  readonly #budget = new ChangeBudget();
  #whole: Whole | undefined;

  constructor(seal: CookieSeal, poolHandle: PoolHandle, sessionId: bigint) {
    this.#seal = seal;
    this.#poolHandle = poolHandle;
    this.order = { sessionId, sequence: 0 };
  }

  /** Continues the numbering of a restored cookie, if that has one. */
  continueAfter(origin: CookieOrder | undefined): void {
    if (origin !== undefined) this.order = { sessionId: origin.sessionId, sequence: origin.sequence };
  }

  whole(state: Uint8Array): Uint8Array | undefined {
    const seal = this.#currentSeal;
    const cookie = wholeCookie(seal, state, this.#poolHandle, this.#nextOrder);
    return cookie && this.#issueWhole(cookie, seal, undefined);
  }

  change(change: Uint8Array): Uint8Array | undefined {
    const whole = this.#whole;
    if (whole?.seal !== this.#currentSeal || whole.parts !== undefined) return undefined;
    const cookie = whole.seal.sealChange?.(change, this.#poolHandle, this.#nextOrder, whole.name);
    return this.#issue(cookie, whole.sizeBytes);
  }

  /**
   * @param joins whether the user puts a change and the whole cookie together
   * @throws TransportError invalid-argument if cookies are not sealed
   */
  parts(parts: StateParts, joins: boolean): Uint8Array | undefined {
    const seal = this.#currentSeal;
    if (seal.sealParts === undefined)
      throw new TransportError(
        'invalid-argument',
        "a state in parts needs a state key, but this server has cookies: 'plain'; remove that option, and set 'key' or RSERPOOL_KEY",
      );
    const change = joins ? this.#changedParts(parts, seal) : undefined;
    if (change !== undefined) return change;
    // The application may write into its arrays before it saves them again.
    const copies = { private: new Uint8Array(parts.private), immutable: new Uint8Array(parts.immutable) };
    const cookie = this.#issueWhole(seal.sealParts(parts, this.#poolHandle, this.#nextOrder), seal, copies);
    if (cookie !== undefined) this.#budget.sentWhole(parts.private.length + parts.immutable.length);
    return cookie;
  }

  /** The public part always travels, since the user may have another one by now. */
  #changedParts(parts: StateParts, seal: CookieSeal): Uint8Array | undefined {
    const whole = this.#whole;
    if (whole?.parts === undefined || whole.seal !== seal || !this.#budget.isOpen) return undefined;
    const change = {
      private: sameBytes(parts.private, whole.parts.private) ? undefined : parts.private,
      immutable: sameBytes(parts.immutable, whole.parts.immutable) ? undefined : parts.immutable,
      public: parts.public,
    };
    if (!this.#budget.spend((change.private?.length ?? 0) + (change.immutable?.length ?? 0)))
      return undefined;
    const cookie = seal.sealParts?.(change, this.#poolHandle, this.#nextOrder, whole.name);
    return this.#issue(cookie, whole.sizeBytes);
  }

  get #currentSeal(): CookieSeal {
    return this.#seal.current?.() ?? this.#seal;
  }

  get #nextOrder(): CookieOrder {
    return { sessionId: this.order.sessionId, sequence: this.order.sequence + 1 };
  }

  #issueWhole(cookie: Uint8Array, seal: CookieSeal, parts: Whole['parts']): Uint8Array | undefined {
    if (this.#issue(cookie, 0) === undefined) return undefined;
    this.#whole = { name: nameOf(cookie), sizeBytes: joinedHeaderBytes + cookie.length, seal, parts };
    return cookie;
  }

  /** @param besideBytes of what the user will echo together with the cookie */
  #issue(cookie: Uint8Array | undefined, besideBytes: number): Uint8Array | undefined {
    if (cookie === undefined || besideBytes + cookie.length > maxCookieBytes) return undefined;
    this.order = this.#nextOrder;
    return cookie;
  }
}
