import { maxJournalBytes } from '@rserpool/rpc-engine';
import type { SavedSession } from '@rserpool/rpc-engine';

/**
 * A token is its version and the whole cookie. In `s3`, the name of the history follows, together with a change. In `s2` and `s3`, the
 * segments of a journal come last. All are in base64url, behind dots.
 */
const versions = { plain: 's1', withJournal: 's2', withChange: 's3' };
/** A cookie has to fit into a message. */
const maxCookieBytes = 1_048_576 - 256;
export const maxTokenLength = 1.5 * (maxCookieBytes + maxJournalBytes);
/** A nonce, a tag and a version. */
const minSegmentBytes = 29;
const historyBytes = 12;

/** @param whole stands for the whole cookie */
export function tokenOf({ cookie, since, journal }: SavedSession, whole = textOf(cookie)): string {
  if ((since ?? journal) === undefined) return `${versions.plain}.${whole}`;
  const segments = journal?.map(textOf) ?? [];
  if (since === undefined) return [versions.withJournal, whole].concat(segments).join('.');
  const change = textOf(Buffer.from(since.history, 'base64')) + (since.change ? textOf(since.change) : '');
  return [versions.withChange, whole, change].concat(segments).join('.');
}

/** @returns undefined for what is no token. Only servers can tell whether it is genuine. */
export function readToken(text: string): SavedSession | undefined {
  const token = text.trim();
  const [, version, whole, rest = ''] = /^(s[1-3])\.([^.]+)\.?(.*)$/s.exec(token) ?? [];
  if (whole === undefined || token.length > maxTokenLength) return undefined;
  const [changeText = ''] = version === versions.withChange ? rest.split('.', 1) : [];
  const segments = rest.slice(changeText === '' ? 0 : changeText.length + 1);
  const cookie = bytesOf(whole);
  const since = changeText === '' ? undefined : sinceOf(bytesOf(changeText));
  if (cookie.length + (since?.change?.length ?? 0) > maxCookieBytes) return undefined;
  const hasJournal = version === versions.withJournal || (since !== undefined && segments !== '');
  const saved = { cookie, since, journal: hasJournal ? readSegments(segments) : undefined };
  // Node skips what is not base64. One token must have one spelling, or a list of used ones would be of no use.
  return tokenOf(saved) === token ? saved : undefined;
}

/** @param text segments with dots between them @returns undefined if one cannot be a segment */
export function readSegments(text: string): Uint8Array[] | undefined {
  const segments = [];
  for (const [part] of text.matchAll(/[^.]+/g)) {
    const segment = bytesOf(part);
    if (segment.length < minSegmentBytes || segment.length > maxCookieBytes) return undefined;
    segments.push(segment);
  }
  return segments;
}

function sinceOf(bytes: Uint8Array): SavedSession['since'] {
  if (bytes.length < historyBytes) return undefined;
  const history = Buffer.from(bytes.subarray(0, historyBytes)).toString('base64');
  return { history, change: bytes.length > historyBytes ? bytes.subarray(historyBytes) : undefined };
}

export function cookieOf(text: string): Uint8Array | undefined {
  return readToken(text)?.cookie;
}

export function textOf({ buffer, byteOffset, length }: Uint8Array): string {
  return Buffer.from(buffer, byteOffset, length).toString('base64url');
}

function bytesOf(text: string): Uint8Array {
  const { buffer, byteOffset, length } = Buffer.from(text, 'base64url');
  return new Uint8Array(buffer, byteOffset, length);
}
