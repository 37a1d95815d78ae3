// Tells sealed cookies from plain states without a key.
import { partedVersion } from './parted-cookie-format.ts';
import {
  compactVersion,
  cookieForm,
  decodeHeader,
  headerBytes,
  partsOf,
  signatureBytes,
} from './sealed-cookie-format.ts';
import type { SealedCookieHeader } from './sealed-cookie-format.ts';

/** No session has more cookies, and no clock shows more milliseconds (the year 2248). */
const counterLimit = 2 ** 43;

/**
 * Returns the header of a sealed cookie, or of the whole one in a joined cookie. It verifies nothing. Every sealed cookie has such a
 * header, and random bytes have one with a chance below 2^-63.
 */
export function sealedHeaderOf(cookie: Uint8Array): SealedCookieHeader | undefined {
  const [whole] = partsOf(cookie);
  const header = decodeAnyHeader(whole);
  if (typeof header === 'string' || whole.length < headerBytes + signatureBytes) return undefined;
  const hasForm = header.form === cookieForm.signed || header.form === cookieForm.encrypted;
  const hasSequence = header.sequence >= 1 && header.sequence < counterLimit;
  return hasForm && hasSequence && header.issuedAtMs < counterLimit ? header : undefined;
}

function decodeAnyHeader(cookie: Uint8Array): ReturnType<typeof decodeHeader> {
  const [, version] = cookie;
  return decodeHeader(cookie, version === partedVersion || version === compactVersion ? version : undefined);
}
