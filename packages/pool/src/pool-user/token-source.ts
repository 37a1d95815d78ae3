// Binds a token to the source of its messages, because its position means nothing in another one.
import type { SessionPosition } from '@rserpool/pool-engine';
import { check, wrongArgument } from '../options/check-options.ts';
import { ErrorCode, RSerPoolError } from '../rserpool-error.ts';
import { digest } from './session-token.ts';
import type { TokenContent } from './session-token.ts';

/**
 * Identifies what a client sends, such as a hash of its file. For a source that grows, it is a function that identifies the part up to
 * a position, which is undefined while no message with a position is committed.
 */
export type SessionSource = string | ((position: SessionPosition | undefined) => string);

const isFingerprint = (value: unknown): value is string => typeof value === 'string' && value !== '';

export const sourceCheck = check(
  'a non-empty string, such as a hash of the file in hex, or a function that returns one',
  (value) => isFingerprint(value) || typeof value === 'function',
);

/** What a token with this position stores of its source. @throws RSerPoolError invalid-argument, or what the function throws */
export function sourceDigestAt(
  position: SessionPosition | undefined,
  source: SessionSource | undefined,
): string | undefined {
  if (source === undefined) return undefined;
  const fingerprint: unknown = typeof source === 'function' ? source(position) : source;
  if (isFingerprint(fingerprint)) return digest(fingerprint);
  throw wrongArgument("result of 'source'", 'a non-empty string', fingerprint);
}

/** @throws RSerPoolError state-refused unless the token was saved with this source, or both have none */
export function checkSource(token: TokenContent, source: SessionSource | undefined): void {
  if (token.sourceDigest === sourceDigestAt(token.position, source)) return;
  throw new RSerPoolError(ErrorCode.stateRefused, `from: ${mismatchText(token, source)}`);
}

function mismatchText({ sourceDigest }: TokenContent, source: SessionSource | undefined): string {
  if (source === undefined)
    return "the token is bound to a source, but 'source' is missing; pass the same 'source' as when it was saved";
  if (sourceDigest === undefined)
    return "the token was saved without 'source', so it may belong to another one; continue its session without that option, or delete the token to send this source from its start";
  return 'the token belongs to another source, so continuing at its position would skip messages; restore that source, or delete the token to send this one from its start';
}
