import { hiddenException, isStopFailure, withLosses } from '@rserpool/rpc-engine';
import { redactCredentials } from '@rserpool/pool-engine';
import type { Log } from '@rserpool/pool';
import { messageOf } from '@rserpool/runtime';
import { CallError, isChosenFailure, originOf, resumeAdvice, setServersLost } from '../calls/call-error.ts';

/** An error response of a gateway or a `handler`. */
export class ApiError extends Error {
  readonly status: number;
  readonly code: string;
  /** Further members of the response's `error`. */
  readonly details: object;

  constructor(status: number, code: string, message: string, details: object = {}) {
    super(message);
    this.status = status;
    this.code = code;
    this.details = details;
  }

  static async from(thrown: unknown, log: Log): Promise<ApiError> {
    if (thrown instanceof ApiError) return thrown;
    const { code, message, data } = shownOf(thrown, log);
    if (!(thrown instanceof CallError)) return new ApiError(500, code, message);
    // The client should not wait any longer for what is not known yet.
    const done = await Promise.race([thrown.done, Promise.resolve(undefined)]);
    const status = isUnfinished(thrown)
      ? 503
      : (callStatuses.find(([, codes]) => codes.includes(code))?.[0] ?? handlerStatus);
    const codeHidesUnfinished =
      thrown.unfinished === true && originOf(thrown) === 'server' && !isUnfinished(thrown);
    return new ApiError(status, code, message, {
      data,
      mayBeDone: done !== false,
      ...(Boolean(thrown.serversLost) && { serversLost: thrown.serversLost }),
      ...(codeHidesUnfinished && { unfinished: true }),
    });
  }
}

/** The message of an exception may hold anything, such as a query or a password. */
const unexpectedCodes = ['failed', 'not-data', 'internal', 'reconciliation-required'];

/** A step has left a call unfinished. Applications may have chosen the same code, without such data. */
export function isUnfinished(thrown: unknown): boolean {
  return thrown instanceof CallError && thrown.code === 'unfinished' && 'method' in Object(thrown.data);
}

/** Whose log has the text of an exception: a gateway's, or that of the server which runs a `handler`. */
export type Logger = 'gateway' | 'server';

/** What an HTTP caller may know of an error. The log gets the rest. */
export function shownOf(
  thrown: unknown,
  log: Log,
  logger: Logger = 'gateway',
): { code: string; message: string; data?: unknown } {
  const error = thrown instanceof CallError ? thrown : undefined;
  if (
    error !== undefined &&
    !isUnfinished(error) &&
    (!unexpectedCodes.includes(error.code) || isChosenFailure(error))
  )
    return error;
  const code = error?.code ?? 'internal';
  if (error !== undefined && isStopFailure(error)) {
    const message = `the call of '${error.method}' was stopped before its steps had ended, so it is unfinished. Resume it, or abandon it.`;
    return { code, message, data: error.data };
  }
  log('error', 'call failed', {
    text: redactCredentials(messageOf(thrown)),
    code,
    pool: error?.pool,
    method: error?.method,
  });
  return {
    code,
    message:
      error !== undefined && isUnfinished(error)
        ? unfinishedMessage(error, logger)
        : `the call ${code === 'reconciliation-required' ? 'may be partly done, and was halted' : 'has failed'}: ${whereToLook(error, logger)}`,
    ...(isUnfinished(error) && { data: error?.data }),
  };
}

/** A gateway does not get the text of a server's exception either. */
function whereToLook(error: CallError | undefined, logger: Logger): string {
  return `the ${error?.message.includes(hiddenException) === true ? 'server' : logger}'s log says why`;
}

function unfinishedMessage(error: CallError, logger: Logger): string {
  const { message, data } = error;
  const { method } = data as { method: string };
  // Only the server's message tells a blocked call from the one that blocks it.
  return message.startsWith("the session's call of ")
    ? `this call is blocked, because the session's earlier call of '${method}' is unfinished. Wait for that call, resume it or abandon it.`
    : `the call of '${method}' is unfinished (once the cause is resolved, ${resumeAdvice}): ${whereToLook(error, logger)}`;
}

/** For a caller who may not list servers. The gateway's own client names them, and its registrars, when it cannot reach them. */
export function withoutAddresses(thrown: unknown): unknown {
  if (!(thrown instanceof CallError)) return thrown;
  // A handler passes on the timeout of an inner call, which names a server and its host.
  const namesServer = thrown.code === 'timeout' && /\bserver 0x[\da-f]+ on /.test(thrown.message);
  if (originOf(thrown) !== 'client' && !namesServer) return thrown;
  if (!['timeout', 'access-denied', 'no-registrar'].includes(thrown.code)) return thrown;
  const { code, method, done, serversLost = 0 } = thrown;
  const error = new CallError(code, withLosses(`${method}: no server has answered`, serversLost), { done });
  setServersLost(error, serversLost);
  return error;
}

/** For a code that the handler has chosen. */
const handlerStatus = 422;
const callStatuses: readonly (readonly [status: number, codes: readonly string[]])[] = [
  [400, ['invalid-input', 'invalid-argument', 'state-refused', 'no-state']],
  [403, ['access-denied']],
  [404, ['unknown-method']],
  [409, ['reconciliation-required', 'duplicate-key']],
  [410, ['token-expired']],
  [500, ['failed', 'not-data', 'state-too-large', 'state-conflict', 'stream-diverged', 'internal']],
  [501, ['old-server']],
  [502, ['perhaps-done', 'gave-up']],
  [503, ['overloaded', 'closed', 'no-registrar', 'unknown-pool', 'no-element']],
  [504, ['timeout', 'withdrawn']],
];
