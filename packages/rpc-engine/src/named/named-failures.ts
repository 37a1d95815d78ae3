// The failures of a call that the holder of a named session decides on.
import { callFailures } from '../call-failures.ts';
import type { CallFailure } from '../call-failures.ts';
import type { CallOutcome } from '../client/call-order.ts';
import type { OpenedAnswer } from './named-protocol.ts';
import type { Refusal } from './next-move.ts';
import type { EndedCall } from './session-entry.ts';

const readAgain = 'Read the state again.';

export function refusedMove(reason: Refusal, method: string): CallOutcome {
  const failure = {
    forgotten: {
      code: callFailures.perhapsDone,
      message: `${method}: the call may have taken effect, but the session no longer remembers it. ${readAgain}`,
    },
    stopped: {
      code: callFailures.unfinished,
      message: `the call of '${method}' was stopped before its steps had ended, so it is unfinished. Resume it, or abandon it.`,
      data: { method, isStopped: true },
    },
    'not-stoppable': {
      code: callFailures.unfinished,
      message: `${method}: the call's first step has started, so it runs to its end`,
    },
    'not-reader': {
      code: callFailures.withdrawn,
      message: `${method}: the stream goes on for another reader`,
    },
    'taken-over': {
      code: callFailures.stateConflict,
      message: `${method}: another reader has taken over this stream, or it was abandoned. ${readAgain}`,
    },
    superseded: {
      code: callFailures.stateConflict,
      message: `${method}: a retry has already answered this call. ${readAgain}`,
    },
  }[reason];
  return { failure, done: undefined };
}

/**
 * Leaves the input out, since the caller may lack permission for the method of the call that blocks it.
 * @param listed for a page: the methods that it may know of
 * @param cause why that call could not be finished
 */
export function blockedIn(
  sessionId: string,
  failure: CallFailure,
  listed: ReadonlySet<string> | undefined,
  cause: CallFailure | undefined,
): CallFailure {
  const method = String((Object(failure.data) as { method?: unknown }).method);
  if (listed?.has(method) === false) {
    const message =
      'the session has an unfinished call, so other calls can only read its state. Retry later.';
    return { code: failure.code, message };
  }
  if (failure.code === callFailures.stateTooLarge) return { ...failure, data: { method } };
  const attempt = cause === undefined ? '' : ` Finishing it has failed (${cause.message}).`;
  const message = `the session's call of '${method}' is unfinished, so other calls can only read the state of '${sessionId}'.${attempt} Each change tries again; 'unfinished(session)' shows that call.`;
  return { ...failure, message, data: { method } };
}

/** Whether a change has failed because of the session's unfinished call, which may have overflowed. */
export function isBlocked({ code, data }: CallFailure): boolean {
  return (
    code === callFailures.unfinished || (code === callFailures.stateTooLarge && 'method' in Object(data))
  );
}

const libraryCodes: readonly string[] = [...Object.values(callFailures), 'timeout'];

/** Whether the application's code at a server has thrown this. A server that is busy or late says nothing about the caller. */
export function isFromApplication({ code, isReply }: CallFailure): boolean {
  return isReply === true && (code === callFailures.failed || !libraryCodes.includes(code));
}

export function repeatsUnclaimed(method: string): CallFailure {
  const message = `${method}: a call with the same input has succeeded after its caller had gone, and this one may be its repeat, so no step has run. Read the state. For a new operation, pass a 'key', or wait a minute.`;
  return { code: callFailures.duplicateKey, message, data: { first: 'succeeded' } };
}

/** A stream without steps has lost the race for its commit, and has no reader left to run again for. */
export function leftInConflict(method: string): CallOutcome {
  const message = `${method}: another call has changed the session while this one was aborted, so its changes do not count. ${readAgain}`;
  return { failure: { code: callFailures.stateConflict, message }, done: false };
}

/**
 * What a call gets that another holder has ended.
 * @param items how many its reader has
 */
export function outcomeOf(
  ended: EndedCall,
  answer: OpenedAnswer | undefined,
  method: string,
  items: number,
): CallOutcome {
  if (ended.outcome === 'withdrawn') {
    const message = `${method}: the call was aborted before it had any effect`;
    return { failure: { code: callFailures.withdrawn, message }, done: false };
  }
  if (ended.outcome === 'dropped') {
    const message = `${method}: the call was abandoned, or another call with the same input has continued it. ${readAgain}`;
    return { failure: { code: callFailures.stateConflict, message }, done: undefined };
  }
  if (ended.outcome === 'stopped') {
    const message = `${method}: another caller has stopped the stream, which has ended there. ${readAgain}`;
    return { failure: { code: callFailures.answerLost, message }, done: true };
  }
  if (answer !== undefined && 'failure' in answer)
    return { failure: { ...answer.failure, isReply: true }, done: undefined };
  const lacksItems = items < (ended.items ?? 0);
  if (answer !== undefined && !lacksItems) return { result: answer.result };
  const hasReturned = ended.outcome === 'returned';
  const what = lacksItems
    ? 'its last items are not stored'
    : 'its answer was too large or too old to be stored';
  const message = `${method}: the call has ${hasReturned ? 'succeeded' : 'failed'} at another holder, but ${what}. ${readAgain}`;
  return { failure: { code: callFailures.answerLost, message }, done: hasReturned || undefined };
}

export function journalIsGone(method: string): CallFailure {
  const message = `${method}: a part of the call's journal is missing from the store, or damaged. Restore it from a backup, or abandon the call.`;
  return { code: callFailures.stateRefused, message };
}
