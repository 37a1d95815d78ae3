import { callFailures, withLosses } from '@rserpool/rpc-engine';
import type { CallOutcome } from '@rserpool/rpc-engine';
import { firstSuspectLoss } from '@rserpool/pool-engine/internal';
import { nextTurn } from '@rserpool/runtime';
import { CallError, errorOfCall, markUnfinished } from '../calls/call-error.ts';
import { ClientCall, checkMeta } from '../calls/hooks.ts';
import type { CallRequest } from './call-request.ts';
import { OutgoingCall, doneOf } from './outgoing-call.ts';

/**
 * The tries that hooks make of one call. They have the same key, and together they change the state at most once. A try starts only when
 * the one before it has its result or error, although a server may still be running that one.
 */
export class CallTries {
  readonly request: CallRequest;
  /** The first argument of the hooks. */
  readonly call: ClientCall;
  /** Resolves when the next try may begin. */
  #ready: Promise<unknown> | undefined;
  /** The session's state number when the last try began. */
  #stateBefore: number | undefined;
  /** Earlier tries that their servers may still run. */
  #unendedTries: Set<OutgoingCall> | undefined;

  /** @param before resolves when the session's earlier calls have had their turn */
  constructor(request: CallRequest, before: Promise<unknown> | undefined) {
    this.request = request;
    this.call = new ClientCall(request.target.pool.name, request.method, request.options.meta);
    this.#ready = before;
  }

  /** @throws RSerPoolError invalid-argument if a hook has put anything but texts into `meta` */
  start(): OutgoingCall {
    checkMeta(this.call.meta);
    const outgoing = new OutgoingCall(this.request, this.call);
    this.#ready = this.#begin(outgoing, this.#ready);
    return outgoing;
  }

  /** An error with which the client fails the call in place of its hooks. It says what has become of the tries. */
  errorOf(code: string, text: string, cause?: unknown): CallError {
    const { request } = this;
    const done = request.lastBegun?.outcome.then(doneOf);
    const error = new CallError(code, withLosses(`${request.method}: ${text}`, request.serversLost), {
      ...(done && { done }),
      ...(cause !== undefined && { cause }),
    });
    if (request.isUnfinished) markUnfinished(error);
    return errorOfCall(request, error);
  }

  async #begin(outgoing: OutgoingCall, turn: Promise<unknown> | undefined): Promise<void> {
    const { request } = this;
    const { session } = request.target;
    if (turn !== undefined) await turn;
    if (request.lastBegun !== undefined) await this.#awaitAttempt(request.lastBegun);
    const earlier = request.lastBegun;
    const isOrdered = session !== undefined || request.reader.isIterated || earlier?.hasSteps === true;
    const outcome = earlier !== undefined && isOrdered ? await earlier.outcome : undefined;
    const hasCounted =
      outcome !== undefined && 'result' in outcome && session?.stateNumber !== this.#stateBefore;
    const hasFinishedSteps = outcome !== undefined && earlier?.isFinished === true && !isWithdrawn(outcome);
    const isCompleteStream = request.reader.isStream && earlier?.hasSucceeded === true;
    if (isCompleteStream) outgoing.onEnd(await earlier.outcome);
    else if (hasCounted && request.reader.isIterated) {
      // A stream that was cancelled has ended early, so its result does not say that the reader has all of it.
      const message = `${request.method}: a hook cannot retry a stream that has changed the state. Read the state before you make a new call.`;
      outgoing.onEnd({ failure: { code: callFailures.stateConflict, message }, done: true });
    } else if (hasCounted || hasFinishedSteps) outgoing.onEnd(outcome);
    else if (request.upload?.hasBegun === true) {
      const cause = await earlier?.result.then(
        () => undefined,
        (thrown: unknown) => thrown,
      );
      outgoing.failWithoutUpload(cause);
    } else if (outgoing.begin(earlier)) {
      this.#stateBefore = session?.stateNumber;
      request.lastBegun = outgoing;
    }
  }

  /**
   * A try that has timed out may be blocking or killing its server, so it counts as a loss until it has ended. The next try waits while that
   * would make the call a suspect. So retries neither reach the whole pool before a loss shows, nor pile up on slow servers.
   */
  async #awaitAttempt(last: OutgoingCall): Promise<void> {
    const open = (this.#unendedTries ??= new Set());
    open.add(last);
    for (;;) {
      for (const earlier of open) if (earlier.hasEnded) open.delete(earlier);
      const hasRoom = open.size < Math.min(last.attemptsLeft, firstSuspectLoss - last.lossesInRow);
      if (open.size === 0 || hasRoom || last.attemptsLeft <= 0) break;
      await Promise.race(Array.from(open, ({ outcome }) => outcome));
    }
    // The try then fails at once, and a hook that retries without a pause must not block the event loop.
    if (last.attemptsLeft <= 0) await nextTurn();
  }
}

/** The try was cancelled before its first step. An application's own error with this code comes with an effect. */
function isWithdrawn(outcome: CallOutcome): boolean {
  return 'failure' in outcome && outcome.failure.code === callFailures.withdrawn && outcome.isRead === true;
}
