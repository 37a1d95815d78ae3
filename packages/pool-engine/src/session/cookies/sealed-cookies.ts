import { textBytes } from '@rserpool/wire';
import type { PoolHandle } from '@rserpool/wire';
import type {
  ChangedParts,
  CookieLabel,
  CookieOrder,
  CookieOrigin,
  CookieRefusal,
  CookieSeal,
  OpenedCookie,
} from './cookie-seal.ts';
import {
  decodeParted,
  encodeParted,
  encodeSigned,
  partedVersion,
  readableParts,
  withoutPublicPart,
} from './parted-cookie-format.ts';
import type { SealedBytes } from './parted-cookie-format.ts';
import {
  changeForm,
  compactVersion,
  concatenate,
  cookieForm,
  decodeHeader,
  encodeHeader,
  headerBytes,
  keySaltBytes,
  nameOf,
  partsOf,
  poolPrefix,
  saltBytes,
  signatureBytes,
} from './sealed-cookie-format.ts';
/**
 * The cryptography that sealed cookies need, without I/O. The `rserpool` package implements it with Node's crypto. All
 * calls are synchronous, since a cookie has at most 64 KiB.
 */
export interface CookieCrypto {
  /** Unpredictable bytes. */
  randomBytes(lengthBytes: number): Uint8Array;
  /** HMAC-SHA-256 (RFC 2104, FIPS 180-4): 32 bytes. */
  hmacSha256(key: Uint8Array, data: Uint8Array): Uint8Array;
  /** Compares in constant time for a given length. Returns false if the lengths differ. */
  equal(left: Uint8Array, right: Uint8Array): boolean;
  /**
   * AES-256 in Galois/Counter Mode (NIST SP 800-38D).
   * @param key 32 bytes
   * @param nonce 12 bytes
   * @returns the ciphertext, as long as the plaintext, and the 16 bytes of the tag
   */
  encryptAes256Gcm(
    key: Uint8Array,
    nonce: Uint8Array,
    additionalData: Uint8Array,
    plaintext: Uint8Array,
  ): Uint8Array;
  /** The reverse of {@link encryptAes256Gcm}; undefined if the tag is wrong or missing. */
  decryptAes256Gcm(
    key: Uint8Array,
    nonce: Uint8Array,
    additionalData: Uint8Array,
    ciphertextAndTag: Uint8Array,
  ): Uint8Array | undefined;
}

export interface SealedCookiesOptions {
  readonly crypto: CookieCrypto;
  /**
   * The pool's state keys by their id from 0 to 255, each of at least 32 bytes. All servers of the pool need the same state keys. To rotate
   * them, first give the new state key to all servers, then make it the `sealingKeyId`, and remove the old state key when no session or
   * stored token needs it any more. Cookies expire only with `maxAgeMs`.
   */
  readonly keys: ReadonlyMap<number, Uint8Array>;
  /** The id of the state key that seals new cookies. */
  readonly sealingKeyId: number;
  /** Milliseconds since 1970. */
  readonly wallClockMs: () => number;
  /** Older cookies are refused. Leave a margin, because the clocks of servers may differ. Default: no limit. */
  readonly maxAgeMs?: number;
}

const minKeyBytes = 32;
/** Cookies that are encrypted with the same salt of the key. With random nonces, 2^32 would be safe (NIST SP 800-38D section 8.3). */
const cookiesOfSalt = 2 ** 20;
const maxDerivedKeys = 1_024;
const noBytes = new Uint8Array(0);
const compactNonce = new Uint8Array(saltBytes - keySaltBytes);

type Refused = Extract<OpenedCookie, { ok: false }>;
type OpenedPart = Refused | { readonly ok: true; readonly state: Uint8Array; readonly origin: CookieOrigin };

interface PoolKey {
  readonly signing: Uint8Array;
  readonly encrypting: Uint8Array;
  /** By salt. An element keeps its salt for many cookies. */
  readonly derived: Map<string, Uint8Array>;
}

/**
 * Cookies that are encrypted and authenticated with a key that all elements of the pool share. It also opens those that are only signed.
 * @throws RangeError when the keys are unusable
 */
export class SealedCookies implements CookieSeal {
  readonly #options: SealedCookiesOptions;
  readonly #keys = new Map<number, PoolKey>();
  readonly #sealingKey: PoolKey;
  /** Deriving a key takes about as long as encrypting with it. */
  #encryption: { readonly keySalt: Uint8Array; readonly key: Uint8Array; cookiesLeft: number } | undefined;

  constructor(options: SealedCookiesOptions) {
    this.#options = options;
    for (const [keyId, key] of options.keys) this.#keys.set(keyId, this.#poolKey(keyId, key));
    const sealingKey = this.#keys.get(options.sealingKeyId);
    if (sealingKey === undefined) {
      throw new RangeError(
        `cookie seal: there is no key with the sealing key id ${options.sealingKeyId}; set 'sealingKeyId' to an id in 'keys'`,
      );
    }
    this.#sealingKey = sealingKey;
  }

  /** @internal */
  get sealingKeyId(): number {
    return this.#options.sealingKeyId;
  }

  seal(state: Uint8Array, poolHandle: PoolHandle, order: CookieOrder): Uint8Array {
    return this.#encrypt(this.#header(order, undefined), state, poolHandle, noBytes);
  }

  sealCompact(state: Uint8Array, poolHandle: PoolHandle, order: CookieOrder): Uint8Array {
    const { crypto } = this.#options;
    const keySalt = crypto.randomBytes(keySaltBytes);
    const front = concatenate(this.#header(order, undefined, compactVersion), keySalt);
    const key = this.#derive(this.#sealingKey, keySalt);
    const additionalData = concatenate(poolPrefix(poolHandle), front);
    return concatenate(front, crypto.encryptAes256Gcm(key, compactNonce, additionalData, state));
  }

  sealChange(change: Uint8Array, poolHandle: PoolHandle, order: CookieOrder, whole: Uint8Array): Uint8Array {
    return this.#encrypt(this.#header(order, whole), change, poolHandle, whole);
  }

  sealParts(parts: ChangedParts, poolHandle: PoolHandle, order: CookieOrder, whole?: Uint8Array): Uint8Array {
    const header = this.#header(order, whole, partedVersion);
    const signed = encodeSigned(parts.immutable, parts.private !== undefined);
    const front = concatenate(header, signed);
    const cookie = this.#encrypt(front, parts.private ?? noBytes, poolHandle, whole ?? noBytes);
    return encodeParted(header, parts.public, cookie.subarray(headerBytes));
  }

  open(cookie: Uint8Array, poolHandle: PoolHandle): OpenedCookie {
    const [whole, change] = partsOf(cookie);
    const first = this.#open(whole, poolHandle, undefined);
    if (!first.ok) return first;
    const last = change === undefined ? first : this.#open(change, poolHandle, nameOf(whole));
    if (!last.ok) return last;
    if (this.#options.wallClockMs() - last.origin.issuedAtMs > (this.#options.maxAgeMs ?? Infinity))
      return refused('expired');
    const readable = readableParts(whole, change);
    if (readable !== undefined) {
      const { state } = decodeParted(change ?? whole)?.hasPrivate === true ? last : first;
      const parts = {
        private: state,
        immutable: new Uint8Array(readable.immutable),
        public: new Uint8Array(readable.public),
      };
      return { ok: true, state, parts, origin: last.origin };
    }
    return change === undefined ? first : { ...last, state: first.state, change: last.state };
  }

  #header(order: CookieLabel, whole: Uint8Array | undefined, version?: number): Uint8Array {
    const header = {
      sessionId: order.sessionId,
      sequence: order.sequence,
      form: whole === undefined ? cookieForm.encrypted : cookieForm.encrypted | changeForm,
      keyId: this.#options.sealingKeyId,
      issuedAtMs: order.datedMs ?? this.#options.wallClockMs(),
    };
    return encodeHeader(header, version);
  }

  /** @param front stands before the salt; it stays readable, and the tag covers it */
  #encrypt(front: Uint8Array, state: Uint8Array, poolHandle: PoolHandle, name: Uint8Array): Uint8Array {
    const { crypto } = this.#options;
    if (this.#encryption === undefined || this.#encryption.cookiesLeft === 0) {
      const keySalt = crypto.randomBytes(keySaltBytes);
      this.#encryption = {
        keySalt,
        key: this.#derive(this.#sealingKey, keySalt),
        cookiesLeft: cookiesOfSalt,
      };
    }
    this.#encryption.cookiesLeft--;
    const { keySalt, key } = this.#encryption;
    const nonce = crypto.randomBytes(saltBytes - keySaltBytes);
    const additionalData = concatenate(poolPrefix(poolHandle), front, keySalt, nonce, name);
    return concatenate(front, keySalt, nonce, crypto.encryptAes256Gcm(key, nonce, additionalData, state));
  }

  /** @param whole for a change, the name of the cookie that comes with it */
  #open(cookie: Uint8Array, poolHandle: PoolHandle, whole: Uint8Array | undefined): OpenedPart {
    const parted = decodeParted(cookie);
    const header = decodeHeader(cookie, isCompact(cookie) ? compactVersion : parted && partedVersion);
    if (typeof header === 'string') return refused(header);
    const key = this.#keys.get(header.keyId);
    if (key === undefined) return refused('unknown-key');
    // The tag covers the form, so a change cannot pass for a whole state, which would lose everything else.
    const form = whole === undefined ? header.form : header.form ^ changeForm;
    const sealed = parted === undefined ? { cookie, saltAt: headerBytes } : withoutPublicPart(cookie, parted);
    const state = this.#stateOf(sealed, form, key, poolHandle, whole ?? noBytes);
    if (typeof state === 'string') return refused(state);
    const origin: CookieOrigin = {
      sessionId: header.sessionId,
      sequence: header.sequence,
      issuedAtMs: header.issuedAtMs,
    };
    return { ok: true, state, origin };
  }

  #stateOf(
    { cookie, saltAt }: SealedBytes,
    form: number,
    key: PoolKey,
    poolHandle: PoolHandle,
    name: Uint8Array,
  ): Uint8Array | CookieRefusal {
    const { crypto } = this.#options;
    const prefix = poolPrefix(poolHandle);
    if (form === cookieForm.signed) {
      const end = cookie.length - signatureBytes;
      if (end < headerBytes) return 'malformed';
      const expected = crypto.hmacSha256(key.signing, concatenate(prefix, cookie.subarray(0, end), name));
      return crypto.equal(expected, cookie.subarray(end)) ? cookie.slice(headerBytes, end) : 'forged';
    }
    const start = saltAt + (isCompact(cookie) ? keySaltBytes : saltBytes);
    if (form !== cookieForm.encrypted || cookie.length < start) return 'malformed';
    const nonceStart = saltAt + keySaltBytes;
    const derived = this.#derive(key, cookie.subarray(saltAt, nonceStart));
    const nonce = isCompact(cookie) ? compactNonce : cookie.subarray(nonceStart, start);
    const additionalData = concatenate(prefix, cookie.subarray(0, start), name);
    return crypto.decryptAes256Gcm(derived, nonce, additionalData, cookie.subarray(start)) ?? 'forged';
  }

  /** Derives separate keys for signing and encrypting, so that neither form reveals anything about the other. */
  #poolKey(keyId: number, key: Uint8Array): PoolKey {
    if (!Number.isInteger(keyId) || keyId < 0 || keyId > 255) {
      const got = typeof keyId === 'number' ? keyId : typeof keyId; // id and key may have been swapped
      throw new RangeError(`cookie seal: a key id must be an integer from 0 to 255, got ${got}`);
    }
    if (key.length < minKeyBytes) {
      throw new RangeError(
        `cookie seal: key ${keyId} must have at least ${minKeyBytes} bytes, got ${key.length}`,
      );
    }
    const { crypto } = this.#options;
    return {
      signing: crypto.hmacSha256(key, textBytes('rserpool state cookie signature')),
      encrypting: crypto.hmacSha256(key, textBytes('rserpool state cookie encryption')),
      derived: new Map(),
    };
  }

  #derive(key: PoolKey, keySalt: Uint8Array): Uint8Array {
    const name = Reflect.apply(String.fromCharCode, undefined, keySalt) as string; // a spread would iterate, which is slow
    const known = key.derived.get(name);
    if (known !== undefined) return known;
    const derived = this.#options.crypto.hmacSha256(key.encrypting, keySalt);
    if (key.derived.size === maxDerivedKeys) key.derived.clear();
    key.derived.set(name, derived);
    return derived;
  }
}

function isCompact(cookie: Uint8Array): boolean {
  return cookie[1] === compactVersion;
}

function refused(reason: CookieRefusal): Refused {
  return { ok: false, reason };
}
