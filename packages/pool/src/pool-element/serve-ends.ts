// How `serve` ends in a session with commits, and what its client is told.
import type { SessionFailure } from '@rserpool/wire';
import { StateTooLargeError } from '../messages/state-parts.ts';
import { ErrorCode, RSerPoolError, textWithoutCode } from '../rserpool-error.ts';
import { MissingStateKeyError } from './missing-state-key.ts';

export type ServeState =
  | 'not-called'
  | 'running'
  /** Its return has ended the session. */
  | 'returned'
  /** It has thrown, or the session was ending before it returned. */
  | 'stopped';

export const returnedText =
  "'serve' has returned, which ends a session with commits; let it await all its loops in one Promise.all; to keep timers running, add once(session, 'end') to that";

/** The library ignores this error when `serve` throws it, so it is mostly seen as an unhandled rejection. */
export function loopError(serveState: ServeState, reason: string): RSerPoolError {
  const interruptedText = `the session is over: ${reason}; let this error reach 'serve', so await a loop and a job together, with Promise.all or Promise.race`;
  return new RSerPoolError(ErrorCode.closed, serveState === 'returned' ? returnedText : interruptedText);
}

/** What a client of 1.0.0 gets instead of a notice that it does not know. */
export const oldClientFailures = {
  result: {
    code: 'client-too-old',
    message:
      'the server sends results with their checkpoints, which a client of 1.0.0 cannot read; upgrade the client',
  },
  complete: { code: 'session-complete', message: "'serve' has returned, and reads no further message" },
} as const;

/** @returns undefined if another server may do better */
export function finalFailureOf(thrown: unknown): SessionFailure | undefined {
  if (thrown instanceof StateTooLargeError)
    return { code: 'state-too-large', message: textWithoutCode(thrown) };
  return thrown instanceof MissingStateKeyError ? MissingStateKeyError.failure : undefined;
}

/** Whether a send has failed for the end of its session, or a signal has stopped some work. */
export function isClosedError(thrown: unknown): boolean {
  if (thrown instanceof RSerPoolError) return thrown.code === ErrorCode.closed;
  return thrown instanceof Error && thrown.name === 'AbortError';
}
