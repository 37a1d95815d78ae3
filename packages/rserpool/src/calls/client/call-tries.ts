import { callFailures, withLosses } from '@rserpool/call-engine';
import type { CallOutcome } from '@rserpool/call-engine';
import { ErrorCode } from '@rserpool/pool';
import { deferred, warnOnce } from '@rserpool/pool/internal';
import { nextTurn } from '@rserpool/transport';
import { CallError, errorOfCall, markUnfinished } from '../call-error.ts';
import { ClientCall, checkMeta } from '../hooks.ts';
import type { CallRequest } from './call-request.ts';
import type { HookScope } from './hook-chain.ts';
import { OutgoingCall, doneOf } from './outgoing-call.ts';

/** Interrupts the hooks of one call. */
export interface HookLimit {
  /** If it has interrupted them, this rejects with the caller's error. */
  lateTry(): Promise<never> | undefined;
  onTry(outgoing: OutgoingCall): void;
}

/** The tries that hooks make of one call. They have the same key, and together they change the state at most once. */
export class CallTries {
  readonly request: CallRequest;
  /** The first argument of the hooks. */
  readonly call: ClientCall;
  /** Undefined if hooks may take any time. */
  limit: HookLimit | undefined;
  /** Resolves when the next try may begin. */
  #ready: Promise<unknown> | undefined;
  /** The session's state number when the last try began. */
  #stateBefore: number | undefined;
  /** Resolves when the last try that failed has stopped waiting for the others. It keeps their errors in order, for `Promise.race`. */
  #lastHeldFailure: Promise<void> | undefined;
  /** With `maxDeliveryAttempts`: earlier tries that their servers may still run. */
  #unendedTries: Set<OutgoingCall> | undefined;
  /** The application has an error, and will not see the result of a try that is still open. */
  #haveHooksFailed = false;

  /** @param before resolves when the session's earlier calls have had their turn */
  constructor(request: CallRequest, before: Promise<unknown> | undefined) {
    this.request = request;
    this.call = new ClientCall(request.target.pool.name, request.method, request.options.meta);
    this.#ready = before;
  }

  /** The `next` of the innermost hook. @param scope limits the try's lifetime, with `strictHooks` */
  start(scope?: HookScope): Promise<unknown> {
    if (scope?.hasEnded === true) return this.#rejectLateTry();
    const late = this.limit?.lateTry();
    if (late !== undefined) return late;
    checkMeta(this.call.meta);
    const { reader, upload } = this.request;
    // Only one try can feed the reader or read the upload. An overlapping one is needed only if that fails.
    const isExclusive = reader.isIterated || reader.isStream || upload !== undefined;
    if (isExclusive && reader.call?.isSettled === false)
      return reader.call.result.catch(() => this.start(scope));
    const outgoing = new OutgoingCall(this.request, this.call);
    scope?.add(outgoing);
    this.limit?.onTry(outgoing);
    this.#ready = this.#begin(outgoing, this.#ready, scope !== undefined);
    return isExclusive ? outgoing.result : this.#resultOf(outgoing);
  }

  onHooksFailed(): void {
    this.#haveHooksFailed = true;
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

  async #begin(outgoing: OutgoingCall, turn: Promise<unknown> | undefined, isStrict: boolean): Promise<void> {
    const { request } = this;
    const { session } = request.target;
    if (turn !== undefined) await turn;
    if (request.lastBegun !== undefined && request.lastBegun.attemptsLeft < Infinity)
      await this.#awaitAttempt(request.lastBegun);
    const earlier = request.lastBegun;
    const isOrdered = session !== undefined || request.reader.isIterated || earlier?.hasSteps === true;
    const outcome = earlier !== undefined && isOrdered ? await earlier.outcome : undefined;
    const hasCounted =
      outcome !== undefined && 'result' in outcome && session?.stateNumber !== this.#stateBefore;
    const hasFinishedSteps = outcome !== undefined && earlier?.isFinished === true && !isWithdrawn(outcome);
    const isCompleteStream = request.reader.isStream && earlier?.hasSucceeded === true;
    if (isStrict && isCompleteStream) outgoing.onEnd(await earlier.outcome);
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
    } else if (outgoing.begin(earlier, isStrict && earlier?.threwAfterCancel)) {
      this.#stateBefore = session?.stateNumber;
      request.lastBegun = outgoing;
    }
  }

  /** Waits until `maxDeliveryAttempts` allows another try. One that has timed out may have blocked its server, so it counts until it has ended. */
  async #awaitAttempt(last: OutgoingCall): Promise<void> {
    const open = (this.#unendedTries ??= new Set());
    open.add(last);
    for (;;) {
      for (const earlier of open) if (earlier.hasEnded) open.delete(earlier);
      if (open.size === 0 || open.size < last.attemptsLeft || last.attemptsLeft <= 0) break;
      await Promise.race(Array.from(open, ({ outcome }) => outcome));
    }
    // The try then fails at once, and a hook that retries without a pause must not block the event loop.
    if (last.attemptsLeft <= 0) await nextTurn();
  }

  /**
   * A try that leaves the call unfinished shares the result of another one that is still open. That one may complete the call, and a caller
   * who then repeated it in order to resume it would run all steps again.
   */
  #resultOf(outgoing: OutgoingCall): Promise<unknown> {
    const { request } = this;
    const fail = (thrown: unknown): never => {
      // Closing a client must not crash the process because a hook has not awaited its try.
      if (isClosedError(thrown)) result.catch(() => undefined);
      throw thrown;
    };
    const onFailure = async (thrown: unknown): Promise<unknown> => {
      if (!isUnfinished(thrown) || request.reader.isStream) return fail(thrown);
      const others = request.reader.call?.openTries() ?? [];
      const earlierFailure = this.#lastHeldFailure;
      const released = deferred();
      this.#lastHeldFailure = released.promise;
      try {
        // If all fail, the last try that was sent knows most about the steps.
        const lastResult = (): Promise<unknown> => (request.lastBegun ?? outgoing).result;
        return await Promise.any(others.map((other) => other.result)).catch(lastResult);
      } catch (last) {
        await earlierFailure;
        return fail(isUnfinished(last) ? CallError.withDoneOf(thrown, last) : last);
      } finally {
        released.resolve();
      }
    };
    const result: Promise<unknown> = outgoing.result.then((value) => {
      this.#warnIfUnseen(outgoing);
      return value;
    }, onFailure);
    return result;
  }

  /** Released programs may let a call complete in the background on purpose, so only `strictHooks` cancels it. */
  #warnIfUnseen(completed: OutgoingCall): void {
    if (this.#haveHooksFailed && completed.hasSteps)
      warnOnce(
        `${this.request.method}: a call with steps has completed after a client's 'around' hook threw, so repeating it would run its steps again. Set 'strictHooks: true', and limit the call with 'timeoutMs' or 'signal'.`,
        'Warning',
      );
  }

  #rejectLateTry(): Promise<never> {
    const message = `${this.request.method}: 'next' was called after an 'around' hook had ended, so this try was not sent`;
    const error = new CallError(ErrorCode.aborted, message, { done: Promise.resolve(undefined) });
    return Promise.reject(errorOfCall(this.request, error));
  }
}

export function isClosedError(thrown: unknown): boolean {
  return thrown instanceof CallError && thrown.code === callFailures.closed;
}

/** The try was cancelled before its first step. An application's own error with this code comes with an effect. */
function isWithdrawn(outcome: CallOutcome): boolean {
  return 'failure' in outcome && outcome.failure.code === callFailures.withdrawn && outcome.isRead === true;
}

function isUnfinished(thrown: unknown): thrown is CallError {
  return thrown instanceof CallError && thrown.unfinished === true;
}
