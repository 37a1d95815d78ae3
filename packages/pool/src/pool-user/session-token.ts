// The token of a session with commits. It is stored data: docs/reference/formats/session-tokens.md has the format.
import { hash } from 'node:crypto';
import { maxCookieBytes } from '@rserpool/pool-engine';
import type { SessionPosition } from '@rserpool/pool-engine';
import type { SavedSession } from '@rserpool/pool-engine/internal';
import { poolHandleBytes } from '@rserpool/wire';
import type { PoolHandle } from '@rserpool/wire';
import { ErrorCode, RSerPoolError } from '../rserpool-error.ts';

/** A token with a source has version 2, and all others have version 1. */
const unboundVersion = 'c1';
const boundVersion = 'c2';
/** Stands for a missing position or cookie. An empty field would not do, since a plain cookie can be empty. */
const absent = '-';
/** Characters of base64url, which hold 66 bits. */
const digestLength = 11;
export const maxPositionLength = 4_096;
/** Above the 120,177 characters of a token with a source and the largest cookie and position. */
const maxTokenLength = 131_072;

const damaged = 'is damaged, or does not come from session.save()';

export interface TokenContent extends SavedSession {
  /** The digest of the option `source`; undefined if the session had none. */
  readonly sourceDigest?: string | undefined;
}

export function isPosition(value: unknown): value is SessionPosition {
  return typeof value === 'string' ? value.length <= maxPositionLength : Number.isFinite(value);
}

export function encodeToken({ cookie, position, sourceDigest }: TokenContent, pool: PoolHandle): string {
  const content = [
    sourceDigest === undefined ? unboundVersion : boundVersion,
    digest(poolHandleBytes(pool)),
    position === undefined ? absent : Buffer.from(JSON.stringify(position)).toString('base64url'),
    cookie === undefined ? absent : Buffer.from(cookie).toString('base64url'),
    ...(sourceDigest === undefined ? [] : [sourceDigest]),
  ].join('.');
  return `${content}.${digest(content)}`;
}

/** @throws RSerPoolError state-refused, whose message has nothing of the token */
export function decodeToken(stored: string, pool: PoolHandle): TokenContent {
  if (stored.length > maxTokenLength)
    throw refused(
      `has ${stored.length} characters, but one from session.save() has at most ${maxTokenLength}`,
    );
  const token = stored.trim(); // files add line ends and byte order marks
  const isBound = token.startsWith(`${boundVersion}.`);
  if (!isBound && !token.startsWith(`${unboundVersion}.`)) throw refused(whyNotOurs(token));
  const fields = token.split('.');
  const checksum = fields.pop();
  if (fields.length !== (isBound ? 5 : 4) || checksum !== digest(fields.join('.'))) throw refused(damaged);
  const [, poolDigest, position = absent, cookie = absent, sourceDigest] = fields;
  if (poolDigest !== digest(poolHandleBytes(pool))) throw refused('belongs to a session of another pool');
  return {
    cookie: cookie === absent ? undefined : decodeCookie(cookie),
    position: position === absent ? undefined : decodePosition(position),
    sourceDigest,
  };
}

function decodeCookie(field: string): Uint8Array {
  const cookie = Buffer.from(field, 'base64url');
  if (cookie.length > maxCookieBytes || cookie.toString('base64url') !== field) throw refused(damaged);
  return new Uint8Array(cookie);
}

function decodePosition(field: string): SessionPosition {
  let position: unknown;
  try {
    position = JSON.parse(Buffer.from(field, 'base64url').toString());
  } catch {
    throw refused(damaged); // without the cause, which quotes the token
  }
  if (!isPosition(position)) throw refused(damaged);
  return position;
}

function whyNotOurs(token: string): string {
  if (token === '') return 'is empty';
  if (/^s\d+\./.test(token)) return "belongs to a session of RPC, which 'openSession' cannot continue";
  return /^c\d+\./.test(token) ? 'is damaged, or comes from a newer release' : damaged;
}

export function digest(data: Uint8Array | string): string {
  return hash('sha256', data, 'base64url').slice(0, digestLength);
}

function refused(problem: string): RSerPoolError {
  const text = `from: the token ${problem}; pass an intact token of this pool, or undefined to start a new session`;
  return new RSerPoolError(ErrorCode.stateRefused, text);
}
