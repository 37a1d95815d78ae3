import { callFailures, isStopFailure, withLosses } from '@rserpool/rpc-engine';
import type {
  CallAttempt,
  CallFailure,
  CallHandle,
  CallObserver,
  CallOutcome,
  PendingCall,
} from '@rserpool/rpc-engine';
import { TransportError } from '@rserpool/pool-engine';
import type { FailoverReason } from '@rserpool/pool-engine';
import { ErrorCode } from '@rserpool/pool';
import { deferred, guarded } from '@rserpool/pool/internal';
import type { Deferred } from '@rserpool/pool/internal';
import { AsyncContext, messageOf, onAbort, performance } from '@rserpool/runtime';
import { CallError, endingOfGivenUp, errorOfCall, markUnfinished } from '../calls/call-error.ts';
import type { CallRequest } from './call-request.ts';
import type { ClientCall } from '../calls/hooks.ts';
import { rejectionOfSave } from './save-options.ts';
import { onResultTaken, onUnfinished, pendingOf, sendCall, tokenSessionOf } from './send-call.ts';
import { tokenOf } from './session-token.ts';

export const longestTimerMs = 0x7fffffff; // 24 days; setTimeout fires at once beyond it

/** One try of a call: its timeout, its signals, and the promise of its result. */
export class OutgoingCall implements CallObserver {
  /** The async context of the caller, or of the hook that has called `next`. */
  readonly context = AsyncContext.capture();
  readonly #request: CallRequest;
  /** What the application's hooks know of the call, if it has any. */
  readonly #hooked: ClientCall | undefined;
  readonly #result = deferred<unknown>();
  #deadlineMs: number;
  /** How long its session had waited for quarantines when the deadline was last set. */
  #sessionHeldMs: number;
  /** The application has set the deadline, so it also holds for streams and uploads. */
  readonly #isDeadlineExplicit: boolean;
  #timer: NodeJS.Timeout | undefined;
  /** Changes when the timer is restarted or stopped, which invalidates an expiry that has not been handled yet. */
  #timerVersion = 0;
  #unsubscribes: (() => void)[] | undefined;
  #handle: CallHandle | undefined;
  #isSettled = false;
  /** A call with steps was stopped, and its server has yet to say how that ends. This is its error then. */
  #departure: CallError | undefined;
  /** It may come long after the application has got an error. */
  #outcome: CallOutcome | undefined;
  #ended: Deferred<CallOutcome> | undefined;

  constructor(request: CallRequest, hooked?: ClientCall) {
    const { options, parent, target, reader, leftMs } = request;
    const timeoutMs = Math.min(
      leftMs,
      options.timeoutMs ?? (leftMs < Infinity ? leftMs : (parent?.innerTimeoutMs ?? target.pool.timeoutMs)),
    );
    this.#request = request;
    this.#hooked = hooked;
    this.#isDeadlineExplicit = options.timeoutMs !== undefined || leftMs < Infinity;
    this.#deadlineMs =
      this.#isDeadlineExplicit || request.upload === undefined ? performance.now() + timeoutMs : Infinity;
    this.#sessionHeldMs = tokenSessionOf(target)?.heldMs ?? 0;
    reader.call = this;
    this.#startTimer(timeoutMs);
    if (leftMs === 0) this.#timeOut(0);
    if (options.signal !== undefined) this.#obey(options.signal);
    if (parent !== undefined) this.#obey(parent.innerSignal);
    if (reader.hasLeft) void this.leave();
  }

  get result(): Promise<unknown> {
    return this.#result.promise;
  }

  /** It is known what has become of the call. */
  get hasEnded(): boolean {
    return this.#outcome !== undefined;
  }

  /** The server has completed it without being cancelled. */
  get hasSucceeded(): boolean {
    return this.#outcome !== undefined && 'result' in this.#outcome && this.#handle?.isCancelled === false;
  }

  /** Its server reported it as not done, but the cancellation may have made the handler throw after a side effect, as in an aborted `fetch`. */
  get #threwAfterCancel(): boolean {
    if (this.#handle?.isCancelled !== true || this.#outcome === undefined || !('failure' in this.#outcome))
      return false;
    const { isReply, done, code } = this.#outcome.failure;
    return isReply === true && done === undefined && code !== callFailures.withdrawn;
  }

  get serversLost(): number {
    return this.#pending?.lossCounts?.total ?? 0;
  }

  get lossesInRow(): number {
    return this.#pending?.losses ?? 0;
  }

  get attemptsLeft(): number {
    return this.#pending?.attemptsLeft ?? Infinity;
  }

  get hasSteps(): boolean {
    return this.isFinished || this.#isUnfinished;
  }

  /** Its steps have come to their end. */
  get isFinished(): boolean {
    return this.#handle?.isFinished === true;
  }

  get #isUnfinished(): boolean {
    return this.#handle?.isUnfinished === true;
  }

  /** Resolves when it is known what has become of the call. */
  get outcome(): Promise<CallOutcome> {
    if (this.#outcome !== undefined) return Promise.resolve(this.#outcome);
    return (this.#ended ??= deferred<CallOutcome>()).promise;
  }

  /** The call at its servers. In a named session, that is its last run. */
  get #pending(): PendingCall | undefined {
    return pendingOf(this.#handle);
  }

  /** Whether the timer counts from the call's last progress, and not from its start. */
  get #hasDefaultTimeout(): boolean {
    return !this.#isDeadlineExplicit || this.#departure !== undefined;
  }

  /** @param earlier the try before this one @returns false if it has been given up already */
  begin(earlier?: OutgoingCall): boolean {
    if (this.#isSettled) return false;
    this.#discountQuarantine();
    const { target, method, isSave, input, options, key, upload, reader } = this.#request;
    const order = {
      method,
      isSave,
      isByName: target.gatewayKeyMark !== undefined,
      input,
      meta: this.#hooked?.meta ?? options.meta,
      key,
      isKeyChosen: options.key !== undefined,
      hasParent: this.#request.isKeyedInStep || undefined,
      deadlineMs: this.#deadlineMs,
      isDeadlineExplicit: this.#isDeadlineExplicit,
      hasSignal: options.signal !== undefined && target.gatewayKeyMark === undefined,
      maxDeliveryAttempts: options.maxDeliveryAttempts,
      upload: upload?.property,
      countsEarlierTry: earlier !== undefined && earlier.#threwAfterCancel,
    };
    this.#handle = sendCall(this.#request, order, this, earlier && earlier.#handle);
    if (reader.isIterated) this.onAsked();
    return true;
  }

  /** Fails a retry whose upload an earlier try has read. @param cause the error of that try, if it has failed */
  failWithoutUpload(cause: unknown): void {
    const text = 'a hook cannot retry a call whose upload has been read. Make a new call with a new upload.';
    const reason = cause === undefined ? '' : ` The earlier try failed with: ${messageOf(cause)}`;
    this.#giveUp(callFailures.uploadLost, text + reason, cause);
  }

  /** The application iterates over the answer. */
  onAsked(): void {
    const { reader } = this.#request;
    if (this.#handle === undefined || this.#departure !== undefined) return;
    if (!this.#isDeadlineExplicit) this.#stopTimer(); // a stream may take as long as it likes
    this.#handle.expectStream?.();
    this.#handle.giveCredit?.(Math.max(0, reader.asked - 1));
    reader.onStream?.();
  }

  /** Cancels the try if it is still open. As after a timeout, a call with steps stays unfinished. */
  onHookEnded(): void {
    const text =
      "the call was cancelled, because an 'around' hook returned or threw without waiting for 'next'";
    this.#giveUp(ErrorCode.aborted, text, undefined, { mayCommit: false });
  }

  /** The application leaves a stream. What that has changed so far counts before its next call, or this rejects. */
  async leave(): Promise<void> {
    const paced = this.#pending?.paced;
    const wasSettled = this.#isSettled;
    this.#giveUp(ErrorCode.aborted, 'the caller stopped reading the stream');
    // A call with steps may have failed while its reader was busy, who has to learn that steps have not run.
    const hasFailed = this.isFinished && this.#outcome !== undefined && 'failure' in this.#outcome;
    if (this.#departure !== undefined || this.#isUnfinished || hasFailed) {
      await this.result.catch((thrown: unknown) => {
        if (thrown !== this.#departure || this.#request.isUnfinished) throw thrown;
      });
      return;
    }
    // A handler that is not at a `yield` may take long to notice.
    if (paced === undefined || (paced === 'unchanged' && (wasSettled || this.#pending?.awaitsItem === true)))
      return;
    const outcome = await this.outcome;
    if ('failure' in outcome && (paced === 'changed' || outcome.failure.code === callFailures.stateConflict))
      throw CallError.from(outcome.failure, outcome.done, this.#request);
  }

  onAttempt(attempt: CallAttempt): void {
    if (this.#hooked !== undefined) this.#tell('attempt', () => this.#hooked?.emit('attempt', attempt));
  }

  onLost(reason: FailoverReason): void {
    if (!this.#isSettled) this.#tell('lost', () => this.#hooked?.emit('lost', reason));
  }

  onStream(): void {
    if (this.#request.reader.call === this) this.#request.reader.beginStream();
  }

  onItem(value: unknown): void {
    if (this.#request.reader.call === this) this.#request.reader.push(value);
  }

  onJournal(): void {
    if (this.#hasDefaultTimeout) this.#restartTimer();
  }

  /** Also restarts a timer that has expired during the hold. */
  onTimeoutHold(isHeld: boolean): void {
    if (!isHeld && this.#hasDefaultTimeout) this.#restartTimer();
  }

  onPull(): void {
    const pending = this.#pending;
    const { upload } = this.#request;
    if (pending === undefined || upload === undefined) return;
    const onPart = (): void => {
      if (!this.#isDeadlineExplicit) this.#restartTimer();
    };
    const feeding = this.context.run(() => upload.feed(pending, onPart));
    feeding.catch((thrown: unknown) => {
      const code = thrown instanceof TransportError ? ErrorCode.invalidArgument : ErrorCode.aborted;
      const isTooLarge = thrown instanceof TransportError && thrown.code === 'message-size';
      const advice = isTooLarge ? '. Split the data into smaller chunks.' : '';
      this.#giveUp(code, `the upload failed: ${messageOf(thrown)}${advice}`, thrown);
    });
  }

  onEnd(arrived: CallOutcome): void {
    if (this.#outcome !== undefined) return;
    const outcome = this.#countEarlierTries(arrived);
    this.#outcome = outcome;
    this.#ended?.resolve(outcome);
    if (this.isFinished || doneOf(outcome) === true) this.#request.isUnfinished = false;
    if (this.#isSettled) return;
    const { target, lastBegun } = this.#request;
    if ('result' in outcome && lastBegun !== undefined && this.#handle === undefined)
      onResultTaken(target, lastBegun.#handle);
    this.#settle('result' in outcome);
    if ('result' in outcome && this.#departure !== undefined) this.#result.reject(this.#departure);
    else if ('result' in outcome) this.#result.resolve(outcome.result);
    else if ('failure' in outcome) this.#reject(this.#errorOf(outcome.failure, outcome.done));
    else this.#onSaved(tokenOf({ cookie: outcome.saved, journal: outcome.journal }));
  }

  #errorOf(failure: CallFailure, done: boolean | undefined): CallError {
    // A holder confirms a journal only once it is stored, so a Stop can still come before the first step.
    const isWithdrawn = failure.code === callFailures.withdrawn && !this.#request.reader.hasLeft;
    const ownError = isStopFailure(failure) || isWithdrawn ? this.#departure : undefined;
    return ownError ?? CallError.from(failure, done, this.#request);
  }

  #onSaved(token: string): void {
    const rejection = rejectionOfSave(this.#request.input);
    if (rejection === undefined) this.#result.resolve(token);
    else this.#reject(errorOfCall(this.#request, new CallError(ErrorCode.invalidArgument, rejection)));
  }

  /** This try has not run, but if it would have continued a journal, the steps of an earlier try have. */
  #countEarlierTries(outcome: CallOutcome): CallOutcome {
    if (!('failure' in outcome) || outcome.done !== false) return outcome;
    const { target, method } = this.#request;
    const held = tokenSessionOf(target)?.journal;
    // A server that has run or blocked the call has compared it with the unfinished one.
    const isOtherCall = outcome.failure.chosen === true || outcome.failure.code === callFailures.unfinished;
    const mayContinue = held !== undefined && (held.method ?? method) === method && !isOtherCall;
    return mayContinue || this.#isUnfinished ? { ...outcome, done: undefined } : outcome;
  }

  #tell(event: string, emit: () => unknown): void {
    this.context.run(guarded(event, emit, this.#request.target.pool.host.log));
  }

  #obey(signal: AbortSignal): void {
    const abort = (): void => this.#giveUp(ErrorCode.aborted, 'the call was aborted', signal.reason);
    if (!this.#isSettled) (this.#unsubscribes ??= []).push(onAbort(signal, abort));
  }

  #timeOut(timeoutMs: number): void {
    const status = this.#pending?.status;
    const { target, lastBegun } = this.#request;
    const wait =
      lastBegun === undefined
        ? 'the call was still queued in the client'
        : "a hook's retry was not sent, because it waited for earlier tries of the call, which have not ended at their servers. Their handlers may hang, or ignore 'call.signal'";
    const obstacle = this.#handle ? target.pool.obstacleOf(this.#handle) : wait;
    const explanation = status?.text === undefined ? '' : `. ${status.text}`;
    this.#giveUp(ErrorCode.timeout, `no answer after ${timeoutMs} ms: ${obstacle}${explanation}`);
  }

  /**
   * The application need not wait until the server has said whether the call was done. With `mayCommit`, this is a Stop.
   */
  #giveUp(
    code: string,
    text: string,
    cause?: unknown,
    { mayCommit } = { mayCommit: code === ErrorCode.aborted },
  ): void {
    if (this.#isSettled) return;
    const { method, reader, parent, target, lastBegun, serversLost } = this.#request;
    const message = withLosses(`${method}: ${text}`, serversLost);
    // A retry that has not begun is done if the try before it completes.
    const done =
      this.#handle === undefined && lastBegun !== undefined
        ? lastBegun.outcome.then((outcome) => doneOf(outcome) === true || undefined)
        : this.outcome.then(doneOf);
    const error = errorOfCall(this.#request, new CallError(code, message, { done, cause }));
    const isStream = reader.isIterated || this.#pending?.phase === 'streaming';
    const isStop = mayCommit && parent?.isInterrupted !== true;
    const handle = this.#handle;
    if (isStop && this.#isUnfinished) reader.isCutShort = true;
    if (!isStop || handle?.wouldDepart?.(isStream) !== true) {
      this.#settle();
      this.#reject(error);
    } else if (this.#departure === undefined) {
      this.#departure = error;
      this.#stopTimer();
      this.#startTimer(target.pool.timeoutMs);
    }
    const reason = endingOfGivenUp(code, cause);
    if (handle === undefined)
      this.onEnd({ failure: { code, message }, done: lastBegun === undefined ? false : undefined });
    else if (isStop) handle.stop(isStream ? reader.asked : undefined, reason);
    else handle.cancel(undefined, reason);
  }

  #reject(error: CallError): void {
    if (this.#isUnfinished) this.#request.isUnfinished = true;
    if (this.#request.isUnfinished) {
      markUnfinished(error);
      onUnfinished(this.#request.target, this.#handle, error);
    }
    this.#result.reject(error);
  }

  #settle(isDone = false): void {
    this.#isSettled = true;
    this.#stopTimer();
    for (const unsubscribe of this.#unsubscribes ?? []) unsubscribe();
    const { upload, parent, options, target, method } = this.#request;
    if (options.key === undefined) parent?.onInnerSettled(target.pool.name, method, isDone);
    if (upload !== undefined) this.context.run(() => upload.close(isDone));
  }

  #startTimer(timeoutMs: number): void {
    if (timeoutMs > longestTimerMs) return;
    const { timers } = this.#request.target.pool;
    const isHeld = (): boolean => this.#hasDefaultTimeout && this.#pending?.status.holdsTimeout === true;
    this.#timer = timers.setTimeout(() => {
      if (isHeld() || this.#discountQuarantine()) return;
      // While the event loop was blocked, an answer or progress may have arrived. It is read first.
      const version = this.#timerVersion;
      timers.setImmediate(() => {
        if (!isHeld() && version === this.#timerVersion) this.#timeOut(timeoutMs);
      });
    }, timeoutMs);
  }

  /**
   * With hooks, a call reaches its session only after the calls before it. Their quarantine does not count against its default timeout.
   * @returns whether the timer has started again
   */
  #discountQuarantine(): boolean {
    const heldMs = tokenSessionOf(this.#request.target)?.heldMs ?? 0;
    if (heldMs === this.#sessionHeldMs || this.#handle !== undefined || this.#isDeadlineExplicit)
      return false;
    this.#deadlineMs += heldMs - this.#sessionHeldMs;
    this.#sessionHeldMs = heldMs;
    this.#restartTimer();
    return true;
  }

  #restartTimer(): void {
    this.#timerVersion++;
    this.#timer?.refresh();
  }

  #stopTimer(): void {
    this.#timerVersion++;
    this.#request.target.pool.timers.clearTimeout(this.#timer);
    this.#timer = undefined;
  }
}

export function doneOf(outcome: CallOutcome): boolean | undefined {
  return 'failure' in outcome ? outcome.done : true;
}
