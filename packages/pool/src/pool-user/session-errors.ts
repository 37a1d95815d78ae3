import type { SessionClosed } from '@rserpool/pool-engine';
import { ErrorCode, RSerPoolError } from '../rserpool-error.ts';
import { obstacleError } from '../waiting.ts';
import type { Obstacle } from '../waiting.ts';

export const commitsRequiredText =
  "the server has 'commits: true', so it rejects a session without commits; remove 'commits: false' from openSession, or use a pool whose servers have 'commits: false'";

export const uncommittedRequestText =
  "has not committed the request. If it is slow, raise 'timeoutMs'. Otherwise check that 'serve' answers with session.commit(message, { reply }) without waiting for a full batch, and that this client reads the replies to 'send'";

export const rejectionText =
  "servers have rejected the session, because they are full or do not accept its state, which may have expired or need another state key; if they serve RPC, use 'connect' instead of 'openSession'";

/** The search says this if it knows nothing better, for example because the session avoids all servers after they have sent it away. */
export const noUsableServerText = "the pool has no usable server; check its servers with 'rserpool dump'";

export const abortedSessionText =
  "the last server has aborted the session; if it is still running, 'serve' has thrown or aborted, so check that server's log";

/** Over TCP and TLS, an abort can arrive as a lost connection. */
export const lostSessionText =
  "the pool has no usable server since the connection to the last one was lost; if that one is still running, check its log for whether 'serve' has thrown";

/** @param commitError why a session with commits has ended */
export function undeliveredText(
  { code, undelivered }: SessionClosed,
  commitError: Error | undefined,
): string {
  const listed = `${undelivered.length} of its messages; the 'close' event lists them in 'undelivered'`;
  return commitError === undefined
    ? `the session ended (${code}) before a server had accepted ${listed}`
    : `the session ended before a server had committed ${listed}. Cause: ${commitError.message}`;
}

export function requestGivenUp(what: string): RSerPoolError {
  const text = `${what}: every server failed on the request, so it is not retried again (maxDeliveryAttempts); check the servers' logs. Lost connections and 'silenceTimeoutMs' count as failures too`;
  return new RSerPoolError(ErrorCode.noElement, text);
}

export function sessionClosed(what: string): RSerPoolError {
  return new RSerPoolError(
    ErrorCode.closed,
    `${what}: the session is closed; open a new one with 'openSession'`,
  );
}

export function inUse(what: string, why: string): RSerPoolError {
  return new RSerPoolError(ErrorCode.inUse, `${what}: ${why}: use either \`request\` or \`for await\``);
}

export function closedError(
  { code }: SessionClosed,
  what: string,
  obstacle: Obstacle,
  signal: AbortSignal | undefined,
): RSerPoolError | undefined {
  if (code === 'closed') return undefined;
  if (code === 'aborted')
    return new RSerPoolError(ErrorCode.aborted, `${what}: the session was aborted`, {
      cause: signal?.reason,
    });
  return obstacleError(what, obstacle);
}
