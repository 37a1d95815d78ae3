import type { Host } from '../../port/host.ts';
import type { ReadableParts } from './cookie-seal.ts';
import { readableParts, withPublicPart } from './parted-cookie-format.ts';
import { isChangeOf, join, joinedHeaderBytes } from './sealed-cookie-format.ts';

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

  constructor(host: Host, maxBytes: number) {
    this.#host = host;
    this.#maxBytes = maxBytes;
  }

  get cookie(): Uint8Array | undefined {
    if (this.#whole === undefined) return undefined;
    const last = this.#change ?? this.#whole;
    const filled = this.#parts === undefined ? last : withPublicPart(last, this.#parts.public);
    return this.#change === undefined ? filled : join(this.#whole, filled);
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
    return true;
  }

  /** As `store`, for the same state under another key, so its age stays. @returns false also if there is no cookie to replace */
  replace(cookie: Uint8Array): boolean {
    const storedAtMs = this.#storedAtMs;
    if (this.#whole === undefined || !this.store(cookie)) return false;
    this.#storedAtMs = storedAtMs;
    return true;
  }

  /**
   * Replaces the public part until the next cookie arrives (state derivation).
   * @returns false if the cookie is not in parts, or would be too large
   */
  fillIn(publicPart: Uint8Array): boolean {
    if (this.#parts === undefined) return false;
    const sizeBytes = this.#sizeBytes - this.#parts.public.length + publicPart.length;
    if (sizeBytes > this.#maxBytes) return false;
    this.#parts = { immutable: this.#parts.immutable, public: new Uint8Array(publicPart) };
    this.#sizeBytes = sizeBytes;
    return true;
  }
}
