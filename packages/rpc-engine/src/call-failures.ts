import { TransportError } from '@rserpool/pool-engine';
import { serverName } from '@rserpool/wire';
import { isRecord } from './call-messages.ts';
import type { Welcome } from './call-messages.ts';

/** Why a call failed. */
export interface CallFailure {
  /** One of {@link callFailures}, or whatever the handler chose. */
  readonly code: string;
  readonly message: string;
  /** More about it, from the handler. */
  readonly data?: unknown;
  /** Its handler has returned all the same, or may have had effects outside of the state. */
  readonly done?: 'yes' | 'perhaps' | undefined;
  /** The handler has chosen the code 'failed', so the message is meant for its caller. */
  readonly chosen?: true | undefined;
  /** A server has sent it, so a handler may have chosen the code. */
  readonly isReply?: true;
}

/** The codes of failures that do not come from a handler. */
export const callFailures = {
  /** The servers keep a state for each session, and the call belongs to none. */
  needsSession: 'needs-session',
  /** The server has no such method. */
  unknownMethod: 'unknown-method',
  /** The handler threw an error without a code. */
  failed: 'failed',
  /** The state would not fit into a cookie any more. */
  stateTooLarge: 'state-too-large',
  /** The result or the state is not data. */
  notData: 'not-data',
  /** The caller has cancelled the call before it was done. */
  withdrawn: 'withdrawn',
  /** Another server may have done the call, and it must not run twice. */
  perhapsDone: 'perhaps-done',
  /** Too many servers in a row were lost with this call. */
  gaveUp: 'gave-up',
  /** The session was closed. */
  closed: 'closed',
  /** No server has room for the call, or could answer it in time. */
  overloaded: 'overloaded',
  /** The reader of a live stream has fallen too far behind. */
  tooSlow: 'too-slow',
  /** No server can open the session's state. */
  stateRefused: 'state-refused',
  /** The token of a saved session is too old. */
  tokenExpired: 'token-expired',
  /** A session was to be saved or continued, and its servers keep no state. */
  noState: 'no-state',
  /** A stream has changed a field that another call has changed meanwhile. */
  stateConflict: 'state-conflict',
  /** A stream has run again, and has yielded other items than before, or would commit another state. */
  streamDiverged: 'stream-diverged',
  /** A call has stopped between its steps, and the same call continues it. Until then, no other one can change the state. */
  unfinished: 'unfinished',
  /** An unfinished call cannot continue safely, for example because a provider may have forgotten a step's idempotency key. */
  reconciliationRequired: 'reconciliation-required',
  /** The session has finished a call with the same `key` and method. */
  duplicateKey: 'duplicate-key',
  /** A call of a named session has ended, but its answer cannot be given again. */
  answerLost: 'answer-lost',
  /** The store of a named session keeps failing. */
  storeFailed: 'store-failed',
  /** For hooks: the holder of a named session only checks the caller's permission for the method. */
  notRun: 'not-run',
  /** A server was lost with more of an upload than its caller keeps. */
  uploadLost: 'upload-lost',
  /** The servers speak only an earlier version of the format. */
  oldServer: 'old-server',
} as const;

/** What an error reply carries. */
export function failureOf(value: unknown): CallFailure {
  const { code, message, data, done, chosen } = isRecord(value) ? value : {};
  return {
    code: typeof code === 'string' ? code : callFailures.failed,
    message:
      typeof message === 'string' ? message : 'the server sent an error without a message; check its log',
    ...(data === undefined ? {} : { data }),
    ...(done === 'yes' || done === 'perhaps' ? { done } : {}),
    ...(chosen === true ? { chosen } : {}),
    isReply: true,
  };
}

export function diverged(method: string, received: number): CallFailure {
  const message = `${method}: the stream ran again, and did not repeat the items that the caller already has (${received}). Record their source with 'call.stream', or skip the first 'call.received' items. If it is a subscription to live events, call 'liveStream(call)' first.`;
  return { code: callFailures.streamDiverged, message, done: 'perhaps' };
}

export function noAnswerText(link: { element: { elementId: number }; welcome: Welcome | undefined }): string {
  return `server ${serverName(link.element.elementId, link.welcome?.hostName)} has not answered`;
}

export function overloaded(method: string): CallFailure {
  return {
    code: callFailures.overloaded,
    message: `${method}: the server has too many calls. Retry with backoff, or add servers.`,
  };
}

/** @throws what is no TransportError */
export function notData(thrown: unknown): CallFailure {
  if (!(thrown instanceof TransportError)) throw thrown;
  return { code: callFailures.notData, message: thrown.message };
}

export function timedOutInQueue(method: string): CallFailure {
  return {
    code: 'timeout',
    message: `${method}: the call timed out in the server's queue, before its handler started. Add servers, or raise 'timeoutMs'.`,
  };
}

export function abortedMidway(): CallFailure {
  return {
    code: callFailures.withdrawn,
    message: 'the call was aborted before it finished, and may have had side effects',
    done: 'perhaps',
  };
}

export function leftDuringReplay(method: string): CallFailure {
  const message = `${method}: the reader left the stream while it was running again after a failover, so its changes to the state were not committed. Read the state, and repeat the change if needed.`;
  return { ...abortedMidway(), message };
}
