import { callFailures, NamedSession } from '@rserpool/rpc-engine';
import type { CallSession, HolderParts } from '@rserpool/rpc-engine';
import { check, checkOptions, milliseconds } from '@rserpool/pool/internal';
import type { Checks } from '@rserpool/pool/internal';
import { CallError } from '../calls/call-error.ts';
import { invalid } from '../calls/entry-options.ts';
import { sessionIdCheck } from '../named/store.ts';
import type { CalledPool } from './call-request.ts';
import type { RemoteParts } from './remote-object.ts';
import { readToken } from './session-token.ts';

/** Options of {@link Sessions.session}. */
export interface ResumeOptions {
  /**
   * A session token that `session.save()` has returned. If the token is not genuine, calls fail with 'state-refused'. Default: a new
   * session.
   */
  readonly from?: string | null | undefined;
  /**
   * If the session token was saved longer ago, calls fail with 'token-expired'. This can shorten the servers' limit, but not extend it.
   * Default: the servers' `maxTokenAgeMs`.
   */
  readonly maxAgeMs?: number | undefined;
}

/** Options of {@link Sessions.session} for a client with a `store`. */
export interface NamedSessionOptions {
  /** The session's name in its pool: 1 to 200 characters, without control characters. An unused id starts a new session. */
  readonly id: string;
  /** A named session has no token. */
  readonly from?: undefined;
  /** Nor does it expire. */
  readonly maxAgeMs?: undefined;
}

const resumeChecks: Checks<ResumeOptions> = {
  from: check("a token from 'save'", (value) => typeof value === 'string' || value === null),
  maxAgeMs: milliseconds,
};

/**
 * Starts a session, or resumes the one in a token.
 * @throws RSerPoolError invalid-argument
 * @internal
 */
export function sessionOf(
  pool: CalledPool,
  given: ResumeOptions = {},
): RemoteParts & { readonly session: CallSession } {
  // Whoever passes a token or a visitor's name expects to get that session back.
  if (typeof given === 'string') throw invalid('session: expected nothing, or { from: token }, got a string');
  if ('id' in Object(given))
    throw invalid("session: a session with an 'id' needs the option 'store' of 'connect'");
  const { from, maxAgeMs = Infinity } = checkOptions('session', given, resumeChecks);
  if (typeof from !== 'string') return { pool, session: pool.client.session() };
  const { cookie, since, journal } = readToken(from) ?? {};
  const limitMs = maxAgeMs < Number.MAX_SAFE_INTEGER ? Math.floor(maxAgeMs) : undefined;
  const session = pool.client.session(cookie && { cookie, since, journal, maxAgeMs: limitMs });
  const refusal = cookie
    ? undefined
    : new CallError(
        callFailures.stateRefused,
        "from: the session token is malformed. Pass the unchanged result of 'save()', or start a new session.",
      );
  return { pool, session, refusal };
}

/** @throws RSerPoolError invalid-argument */
export function namedSessionOf(
  pool: CalledPool,
  holder: HolderParts,
  given: NamedSessionOptions | undefined,
): RemoteParts {
  // An id that is missing by mistake must not give a session that nobody can find again.
  if (given?.id === undefined)
    throw invalid(
      "session: a client with a 'store' has only named sessions, so it needs '{ id }'. For tokens, connect without a store.",
    );
  const { id } = checkOptions<{ id: string }>('session', given, { id: sessionIdCheck }, ['id']);
  return { pool, session: new NamedSession(holder, id) };
}
