import type { PoolHandle } from '@rserpool/wire';

/**
 * Maximum size of a state cookie. The 16-bit length of an ASAP_COOKIE message includes two headers of 4 bytes, and
 * RSPLIB also counts the padding to 4 bytes.
 */
export const maxCookieBytes = 0xfffc - 8;

/** A cookie's position in its session. The sequence numbers of a session's cookies grow. */
export interface CookieOrder {
  /** Unsigned 64 bit. The session's first element draws it at random, and failovers keep it. */
  readonly sessionId: bigint;
  /** From 1. */
  readonly sequence: number;
}

/** What a new cookie says of itself. */
export interface CookieLabel extends CookieOrder {
  /** Backdates it, in milliseconds since 1970. Default: now. */
  readonly datedMs?: number | undefined;
}

/** What a sealed cookie contains in addition to the state. */
export interface CookieOrigin extends CookieOrder {
  /** Milliseconds since 1970 on the clock of the element that issued the cookie. */
  readonly issuedAtMs: number;
}

/** The parts of a state that its user can read. */
export interface ReadableParts {
  /** Signed: an element refuses a cookie in which it was changed. */
  readonly immutable: Uint8Array;
  /** The user may put anything here, so an element has to check it like any input. */
  readonly public: Uint8Array;
}

/** A state in parts, by what its user may do with them. */
export interface StateParts extends ReadableParts {
  /** Encrypted. */
  readonly private: Uint8Array;
}

/** What is undefined is as in the whole cookie. */
export interface ChangedParts {
  readonly private: Uint8Array | undefined;
  readonly immutable: Uint8Array | undefined;
  readonly public: Uint8Array;
}

/** Why a cookie is refused. */
export type CookieRefusal =
  /** Not a sealed cookie, or truncated. */
  | 'malformed'
  /** Sealed by a newer release. */
  | 'unknown-version'
  /** Sealed with a key that this element does not have. */
  | 'unknown-key'
  /** Changed, sealed with another key, or for another pool. */
  | 'forged'
  /** Older than the maximum age. */
  | 'expired';

export type OpenedCookie =
  | {
      readonly ok: true;
      readonly state: Uint8Array;
      /** What has changed since that state, if the cookie was joined. */
      readonly change?: Uint8Array;
      /** If the state is in parts, with their changes. `state` is then the private one. */
      readonly parts?: StateParts;
      /** Undefined if the cookie does not contain it (see {@link plainCookies}). */
      readonly origin: CookieOrigin | undefined;
    }
  | { readonly ok: false; readonly reason: CookieRefusal };

/** Converts the state of a session into a cookie and back (RFC 5352 section 3.8: a cookie should be signed and verified). */
export interface CookieSeal {
  /** The id of the key that seals new cookies. Undefined if there is no key, or if {@link current} has it. @internal */
  readonly sealingKeyId?: number;
  /** The result is larger than {@link maxCookieBytes} if the state is too large. */
  seal(state: Uint8Array, poolHandle: PoolHandle, order: CookieOrder): Uint8Array;
  open(cookie: Uint8Array, poolHandle: PoolHandle): OpenedCookie;
  /** As `seal`, but 12 bytes smaller and slower. It is only for a state that does not fit otherwise. */
  sealCompact?(state: Uint8Array, poolHandle: PoolHandle, order: CookieOrder): Uint8Array;
  /**
   * As `seal`, for what has changed since another cookie. The user joins both. Undefined if changes cannot be sealed.
   * @param whole the name of the other cookie; the change fits to no other one
   */
  sealChange?(change: Uint8Array, poolHandle: PoolHandle, order: CookieOrder, whole: Uint8Array): Uint8Array;
  /**
   * As `seal`, for a state in parts. Undefined if there is no key for that.
   * @param whole makes it a change, as in `sealChange`; only then may parts be left out
   */
  sealParts?(parts: ChangedParts, poolHandle: PoolHandle, order: CookieOrder, whole?: Uint8Array): Uint8Array;
  /** If keys can change: the seal that is in use, which is the same object until they do. */
  current?(): CookieSeal;
}

/** Seals a whole state. @returns undefined if it does not fit into a cookie */
export function wholeCookie(
  seal: CookieSeal,
  state: Uint8Array,
  poolHandle: PoolHandle,
  label: CookieLabel,
): Uint8Array | undefined {
  const usual = seal.seal(state, poolHandle, label);
  if (usual.length <= maxCookieBytes) return usual;
  const compact = seal.sealCompact?.(state, poolHandle, label);
  return compact !== undefined && compact.length <= maxCookieBytes ? compact : undefined;
}

/** Passes any bytes through, so anybody can read and forge them unless a layer above has sealed them. */
export const plainCookies: CookieSeal = {
  seal: (state) => state.slice(),
  open: (cookie) => ({ ok: true, state: cookie.slice(), origin: undefined }),
};
