import { maxJournalBytes } from '@rserpool/core';
import type { SavedSession } from '@rserpool/core';

/** The version of the format, then the sealed cookie. In `s2`, the segments of a journal follow. All are in base64url, behind dots. */
const versions = { plain: 's1', withJournal: 's2' };
/** A cookie has to fit into a message. */
const maxCookieBytes = 1_048_576 - 256;
const maxTokenLength = 1.5 * (maxCookieBytes + maxJournalBytes);

export function tokenOf(cookie: Uint8Array, journal?: readonly Uint8Array[]): string {
  if (journal === undefined) return `${versions.plain}.${textOf(cookie)}`;
  return [versions.withJournal, textOf(cookie), ...journal.map(textOf)].join('.');
}

/** @returns undefined for what is no token. Only servers can tell whether it is genuine. */
export function readToken(text: string): SavedSession | undefined {
  const token = text.trim();
  if (token.length > maxTokenLength) return undefined;
  const [version, ...texts] = token.split('.', maxJournalBytes / 16);
  const parts = texts.map(bytesOf);
  const [cookie] = parts;
  if (cookie === undefined || parts.some(({ length }) => length === 0 || length > maxCookieBytes))
    return undefined;
  const journal = version === versions.withJournal ? parts.slice(1) : undefined;
  // Node skips what is not base64. One token must have one spelling, or a list of used ones would be of no use.
  return tokenOf(cookie, journal) === token ? { cookie, journal } : undefined;
}

export function cookieOf(text: string): Uint8Array | undefined {
  return readToken(text)?.cookie;
}

function textOf({ buffer, byteOffset, length }: Uint8Array): string {
  return Buffer.from(buffer, byteOffset, length).toString('base64url');
}

function bytesOf(text: string): Uint8Array {
  const { buffer, byteOffset, length } = Buffer.from(text, 'base64url');
  return new Uint8Array(buffer, byteOffset, length);
}
