// The name of a session's history stands in the readable header of its whole cookies, so a client knows it from a token alone. A stored token
// of version 2 has no history (docs/reference/formats/calls.md).
import type { CookieOrder } from '@rserpool/pool-engine';
import { decodeHeader, nameOf, partsOf } from '@rserpool/pool-engine/internal';
import { fromBase64, toBase64 } from './value-notes.ts';

/** A `sorted` call whose key begins with this shares the key only with calls of its own session. */
export const sessionKeyMark = 'session:';
/** A call whose key begins with this is made by a step, and its input does not go into its key. */
export const stepKeyMark = 'step:';
/** Of a name in base64: 96 bits. */
export const historyNameLength = 16;
/** A sequence with a name has this bit, then 32 bits of the name, then 20 bits of zero. */
const named = 2 ** 52;
const zeros = 2 ** 20;
/** Holds one name at a time. */
const viewed = new Uint8Array(12);
const view = new DataView(viewed.buffer);

export function isHistoryName(value: unknown): boolean {
  return typeof value === 'string' && /^[\dA-Za-z+/]{16}$/.test(value);
}

/** Whether a key is a token's name and a count, which tell where a call stands and not which one it is. */
export function isKeyOfToken(key: string): boolean {
  return /^[\dA-Za-z+/=]+\/\d+$/.test(key);
}

export function orderWithName(name: string): CookieOrder {
  viewed.set(fromBase64(name));
  return { sessionId: view.getBigUint64(0), sequence: named + view.getUint32(8) * zeros };
}

/** @returns undefined for a cookie of version 2 */
export function historyNameOf(cookie: Uint8Array): string | undefined {
  const header = decodeHeader(partsOf(cookie)[0]);
  if (typeof header === 'string' || header.sequence < named || header.sequence % zeros !== 0)
    return undefined;
  view.setBigUint64(0, header.sessionId);
  view.setUint32(8, (header.sequence - named) / zeros);
  return toBase64(viewed);
}

/** What keeps a given key to the session of this cookie. A cookie of version 2 has no history for that, but the session's number in its header. */
export function keyMarkOf(cookie: Uint8Array): string {
  const header = decodeHeader(partsOf(cookie)[0]);
  const isVersion2 = typeof header !== 'string' && historyNameOf(cookie) === undefined;
  return isVersion2 ? `${sessionKeyMark}${header.sessionId}` : sessionKeyMark;
}

/** What the keys of calls are made from if their token is of version 2. */
export function tokenNameOf(cookie: Uint8Array): string {
  return toBase64(nameOf(cookie));
}
