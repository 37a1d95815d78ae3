import type { ReadableParts } from './cookie-seal.ts';
import { changeForm, concatenate, cookieForm, headerBytes, magic } from './sealed-cookie-format.ts';

/*
 * Version 2 of a sealed cookie has its state in parts. Changes and joined cookies work as in version 1.
 *
 * +-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+
 * :        Header, 28 bytes: version 2, form 2 (change: 0x82)     :
 * +-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+
 * |      'P'      |      'A'      |      'R'      |      'T'      |
 * +-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+
 * |   Length of the public part   |          Public part          :
 * +-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+
 * |   Left out    | Length of the immutable part  | Immutable part:
 * +-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+
 * :        Salt (28 bytes), private part (encrypted), tag (16)    :
 * +-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+
 *
 * One tag covers everything but the public part and its length, so parts of different cookies never fit together. A
 * change says in "left out" which parts are as in the whole cookie: 1 the private one, 2 the immutable one.
 *
 * To a user, other cookies are any bytes. The letters keep it from taking one of them for this format.
 */

export const partedVersion = 2;

const letters = Uint8Array.of(0x50, 0x41, 0x52, 0x54);
const publicLengthAt = headerBytes + letters.length;
const publicAt = publicLengthAt + 2;
const leftOut = { private: 1, immutable: 2 } as const;
const noBytes = new Uint8Array(0);

/** What a user echoes to an element to say that it joins changes. Others keep only the last cookie. */
export const joinOffer = Uint8Array.of(magic, partedVersion, cookieForm.joined, 0, ...letters);

/** The pieces of a cookie in parts, as views of it. */
export interface PartedCookie {
  readonly public: Uint8Array;
  /** Undefined if it is left out. */
  readonly immutable: Uint8Array | undefined;
  readonly hasPrivate: boolean;
  /** Where the public part ends. */
  readonly signedAt: number;
  readonly saltAt: number;
}

/** The bytes that a tag covers, with the tag. */
export interface SealedBytes {
  readonly cookie: Uint8Array;
  readonly saltAt: number;
}

/** What stands between the public part and the salt. */
export function encodeSigned(immutable: Uint8Array | undefined, hasPrivate: boolean): Uint8Array {
  const flags = (hasPrivate ? 0 : leftOut.private) | (immutable === undefined ? leftOut.immutable : 0);
  return concatenate(Uint8Array.of(flags), withLength(immutable ?? noBytes));
}

/** @param sealed everything behind the public part */
export function encodeParted(header: Uint8Array, publicPart: Uint8Array, sealed: Uint8Array): Uint8Array {
  return concatenate(header, letters, withLength(publicPart), sealed);
}

/** @returns undefined for every other cookie */
export function decodeParted(cookie: Uint8Array): PartedCookie | undefined {
  if (cookie[0] !== magic || cookie[1] !== partedVersion) return undefined;
  if (((cookie[2] ?? 0) & ~changeForm) !== cookieForm.encrypted) return undefined;
  if (letters.some((letter, at) => cookie[headerBytes + at] !== letter)) return undefined;
  const signedAt = publicAt + lengthAt(cookie, publicLengthAt);
  const immutableAt = signedAt + 3;
  const saltAt = immutableAt + lengthAt(cookie, signedAt + 1);
  if (saltAt > cookie.length) return undefined;
  const flags = cookie[signedAt] ?? 0;
  return {
    public: cookie.subarray(publicAt, signedAt),
    immutable: (flags & leftOut.immutable) === 0 ? cookie.subarray(immutableAt, saltAt) : undefined,
    hasPrivate: (flags & leftOut.private) === 0,
    signedAt,
    saltAt,
  };
}

/** @returns views of the cookies; undefined unless they are in parts */
export function readableParts(whole: Uint8Array, change: Uint8Array | undefined): ReadableParts | undefined {
  const first = decodeParted(whole);
  const last = change === undefined ? first : decodeParted(change);
  const immutable = last?.immutable ?? first?.immutable;
  return last && immutable && { immutable, public: last.public };
}

/** What is left is encrypted like a cookie of version 1, with more between header and salt. */
export function withoutPublicPart(cookie: Uint8Array, { signedAt, saltAt }: PartedCookie): SealedBytes {
  return {
    cookie: concatenate(cookie.subarray(0, headerBytes), cookie.subarray(signedAt)),
    saltAt: headerBytes + saltAt - signedAt,
  };
}

/** The same cookie with another public part. That takes no key. */
export function withPublicPart(cookie: Uint8Array, publicPart: Uint8Array): Uint8Array {
  const sealed = cookie.subarray(publicAt + lengthAt(cookie, publicLengthAt));
  return encodeParted(cookie.subarray(0, headerBytes), publicPart, sealed);
}

/** A part that is too long for this makes its cookie too large to be sent. */
function withLength(part: Uint8Array): Uint8Array {
  return concatenate(Uint8Array.of(part.length >>> 8, part.length), part);
}

function lengthAt(cookie: Uint8Array, at: number): number {
  return ((cookie[at] ?? 0) << 8) | (cookie[at + 1] ?? 0);
}
