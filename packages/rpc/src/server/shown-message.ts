import { hiddenException, isDiagnosis } from '@rserpool/rpc-engine';
import { ErrorCode, RSerPoolError } from '@rserpool/pool';
import { messageOf } from '@rserpool/runtime';
import { CallError, originOf } from '../calls/call-error.ts';

/** What a caller may read of something that was thrown on the server. The caller of a `testPool` may read everything. */
export function shownMessage(thrown: unknown, isTest: boolean): string {
  return isTest || isMeantForCaller(thrown) ? messageOf(thrown) : hiddenException;
}

/** Never throws, although reading an exception can, as with a getter or a proxy. */
export function isMeantForCaller(thrown: unknown): boolean {
  try {
    return hasPublicMessage(thrown);
  } catch {
    return false;
  }
}

function hasPublicMessage(thrown: unknown): boolean {
  if (thrown instanceof CallError) return !quotesException(thrown);
  // The handler has passed a wrong argument to the library. With a cause, the error quotes another exception.
  if (thrown instanceof RSerPoolError)
    return thrown.code === ErrorCode.invalidArgument && thrown.cause === undefined;
  return isDiagnosis(thrown);
}

/** The error of a call inside the handler quotes the exception of its upload's source. */
function quotesException(error: CallError): boolean {
  const { cause, message } = error;
  if (originOf(error) !== 'client' || cause === undefined) return false;
  return message.includes(`: ${messageOf(cause)}`) && !isMeantForCaller(cause);
}
