import type { Host } from '../../port/host.ts';
import type { ReadableParts } from './cookie-seal.ts';
import { readableParts, withPublicPart } from './parted-cookie-format.ts';
import { isChangeOf, join, joinedHeaderBytes, sameBytes } from './sealed-cookie-format.ts';

/**
 * Stores the last cookie that a pool user has received, as RFC 5352 section 3.8 requires. If that one has only what has changed, the last
 * whole one stays too.
 */
export class CookieStore {
  readonly #host: Host;
  readonly #maxBytes: number;
  #whole: Uint8Array | undefined;
  #change: Uint8Array | undefined;
  /** Of a cookie in parts. The public one may be the user's own. */
  #parts: ReadableParts | undefined;
  #sizeBytes = 0;
  #storedAtMs = 0;
  /** Defined once the stored cookie has been replaced. Both have the same state. */
  #versions: { readonly original: Uint8Array; readonly resealed: Uint8Array } | undefined;
  /** Defined while the other version is on offer after a refusal: the cookie that a server has last issued or accepted. */
  #lastAccepted: Uint8Array | undefined;
  /** Defined once one of two versions was refused: the servers whose last refusal was of the original. */
  #refusersOfOriginal: Set<number> | undefined;

  constructor(host: Host, maxBytes: number) {
    this.#host = host;
    this.#maxBytes = maxBytes;
  }

  get cookie(): Uint8Array | undefined {
    if (this.#whole === undefined) return undefined;
    const filled = this.#filled(this.#change ?? this.#whole);
    return this.#change === undefined ? filled : join(this.#whole, filled);
  }

  /** What a token gets, which must not depend on a cookie that is only being tried. */
  get acceptedCookie(): Uint8Array | undefined {
    return this.#lastAccepted === undefined ? this.cookie : this.#filled(this.#lastAccepted);
  }

  /** Undefined unless the cookie is in parts. Do not write into them. */
  get parts(): ReadableParts | undefined {
    return this.#parts;
  }

  get state(): { readonly sizeBytes: number; readonly ageMs: number } | undefined {
    if (this.#whole === undefined) return undefined;
    return { sizeBytes: this.#sizeBytes, ageMs: this.#host.nowMs() - this.#storedAtMs };
  }

  /** @returns false if the cookie is too large; the previous one stays */
  store(cookie: Uint8Array): boolean {
    const whole = this.#whole !== undefined && isChangeOf(this.#whole, cookie) ? this.#whole : undefined;
    const sizeBytes = cookie.length + (whole === undefined ? 0 : joinedHeaderBytes + whole.length);
    if (sizeBytes > this.#maxBytes) return false;
    this.#whole = whole ?? cookie;
    this.#change = whole && cookie;
    this.#parts = readableParts(whole ?? cookie, this.#change);
    this.#sizeBytes = sizeBytes;
    this.#storedAtMs = this.#host.nowMs();
    this.#versions = this.#lastAccepted = this.#refusersOfOriginal = undefined;
    return true;
  }

  /**
   * As `store`, for the same state under another key, so its age and the user's own public part stay.
   * @returns false also if there is no cookie to replace
   */
  replace(cookie: Uint8Array): boolean {
    const storedAtMs = this.#storedAtMs;
    const publicPart = this.#parts?.public;
    const original = this.#versions?.original ?? this.cookie;
    if (original === undefined || !this.store(cookie)) return false;
    this.#storedAtMs = storedAtMs;
    this.#versions = { original, resealed: cookie };
    return publicPart === undefined || this.fillIn(publicPart);
  }

  /** A server has refused the cookie. */
  onRefused(elementId: number): void {
    if (this.#versions === undefined) return;
    this.#refusersOfOriginal ??= new Set();
    if (this.#whole === this.#versions.original) this.#refusersOfOriginal.add(elementId);
    else this.#refusersOfOriginal.delete(elementId);
  }

  /** After a rollback of the keys, only the original may still open. So after a refusal, each server gets that, and then the two in turn. */
  chooseVersionFor(elementId: number): void {
    const [versions, refusers, { acceptedCookie }] = [this.#versions, this.#refusersOfOriginal, this];
    if (versions === undefined || refusers === undefined) return;
    this.replace(refusers.has(elementId) ? versions.resealed : versions.original);
    this.#versions = versions;
    this.#refusersOfOriginal = refusers;
    this.#lastAccepted = acceptedCookie;
  }

  /** A server has shown that it could open the cookie. */
  onAccepted(): void {
    this.#lastAccepted = this.#refusersOfOriginal = undefined;
  }

  /** @returns a function that undoes all later calls of `store` and `fillIn` */
  snapshot(): () => void {
    const saved = [this.#whole, this.#change, this.#parts, this.#sizeBytes, this.#storedAtMs] as const;
    return () => {
      [this.#whole, this.#change, this.#parts, this.#sizeBytes, this.#storedAtMs] = saved;
    };
  }

  /**
   * Replaces the public part until the next cookie arrives (state derivation).
   * @returns false if the cookie is not in parts, or would be too large
   */
  fillIn(publicPart: Uint8Array): boolean {
    if (this.#parts === undefined) return false;
    if (sameBytes(publicPart, this.#parts.public)) return true;
    const sizeBytes = this.#sizeBytes - this.#parts.public.length + publicPart.length;
    if (sizeBytes > this.#maxBytes) return false;
    this.#parts = { immutable: this.#parts.immutable, public: new Uint8Array(publicPart) };
    this.#sizeBytes = sizeBytes;
    return true;
  }

  /** A version of the stored cookie, with the current public part. */
  #filled(cookie: Uint8Array): Uint8Array {
    return this.#parts === undefined ? cookie : withPublicPart(cookie, this.#parts.public);
  }
}
