import type { PoolHandle } from '@rserpool/wire';
import { wholeCookie } from './cookie-seal.ts';
import type { CookieLabel, CookieSeal } from './cookie-seal.ts';
import { sealedHeaderOf } from './sealed-header.ts';

/**
 * Seals a whole cookie's state again, with the current sealing key. The session, the sequence number and the date stay, so this does not
 * extend `maxAgeMs`.
 * @param cookie one that this server has issued or verified
 * @param previous the seal before the keys changed. After a rollback, only that opens the cookie.
 * @returns undefined if the cookie already has that key, or no longer opens
 * @throws what the seal throws
 */
export function resealedCookie(
  cookie: Uint8Array,
  seal: CookieSeal,
  pool: PoolHandle,
  previous?: CookieSeal,
): Uint8Array | undefined {
  const current = seal.current?.() ?? seal;
  const header = sealedHeaderOf(cookie);
  if (current.sealingKeyId === undefined || header === undefined) return undefined;
  // The id of a credential's key is one byte of a hash, so in one rotation of 256 the old and the new key have the same.
  const hasCurrentId = header.keyId === current.sealingKeyId;
  if (hasCurrentId && (current === seal || current.open(cookie, pool).ok)) return undefined;

  let opened = seal.open(cookie, pool);
  if (!opened.ok && previous !== undefined) opened = previous.open(cookie, pool);
  if (!opened.ok || opened.change !== undefined) return undefined;
  const label: CookieLabel = {
    sessionId: header.sessionId,
    sequence: header.sequence,
    datedMs: header.issuedAtMs,
  };
  // Its size stays, so it still fits.
  if (opened.parts !== undefined) return current.sealParts?.(opened.parts, pool, label);
  return wholeCookie(current, opened.state, pool, label);
}
