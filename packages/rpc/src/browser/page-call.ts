import { decodeText, isStopFailure, needsDeparture, withLosses } from '@rserpool/rpc-engine';
import type { StepStatus } from '@rserpool/rpc-engine';
import { answerOf } from './call-answer.ts';
import type { CallOutput } from './call-answer.ts';
import { CallError, markUnfinished, messageOf } from './call-error.ts';
import { CallRecord } from './call-record.ts';
import { storedCallOf } from './call-target.ts';
import type { CallSpec, Target } from './call-target.ts';
import { CallTimeout } from './call-timeout.ts';
import type { Update, WireError } from './frames.ts';
import { mayBeOffline } from './http-client.ts';
import { NamedRecord } from './named-record.ts';
import { openRecord } from './open-record.ts';
import type { AnyRecord } from './open-record.ts';
import type { CallOptions } from './options.ts';
import { PageSession } from './page-session.ts';
import { notAStream } from './protocol.ts';
import { RelayLosses } from './relay-losses.ts';
import { RemoteRun } from './remote-run.ts';
import { RequestFailure } from './request-failure.ts';
import { RetryPolicy } from './retry-policy.ts';
import type { RetryDecision } from './retry-policy.ts';
import { deliverStops, stopNamed, stopSteps } from './stop-delivery.ts';
import type { StopParts } from './stop-delivery.ts';
import type { StoredCall } from './stored-entry.ts';
import { sleep } from './timers.ts';
import { UnloadGuard } from './unload-guard.ts';

const defaultTimeoutMs = 10_000;

type Phase =
  /** The call waits for its session's turn. */
  | { readonly name: 'queued' }
  /** The call keeps the turn, so the session's other calls wait. */
  | { readonly name: 'calling' }
  /** The call takes a turn for each frame, and only when its reader asks. So what is stored always fits the items that were read. */
  | { readonly name: 'streaming' }
  /** The reader has left a stream without steps, which commits its changes so far. */
  | { readonly name: 'leaving' }
  | { readonly name: 'succeeded' }
  /** `cleanup`: a call with steps was stopped, and this settles when it has ended. It rejects if the call stays unfinished. */
  | { readonly name: 'failed'; readonly error: CallError; readonly cleanup: Promise<unknown> | undefined };

/** How an attempt ends, unless it fails the call. */
type AttemptEnd = RetryDecision | { readonly type: 'result'; readonly value: unknown };

/**
 * The state machine of one call, which makes runs at relays until one of them ends it.
 *
 *     queued → calling → streaming → leaving       each can end in `failed`, and all but the first in `succeeded`
 */
export class PageCall implements CallOutput {
  readonly #target: Target;
  readonly #spec: CallSpec;
  readonly #method: string;
  readonly #output: AsyncGenerator<unknown, unknown>;
  readonly #ended = new AbortController();
  readonly #timeout: CallTimeout;
  readonly #retries: RetryPolicy;
  readonly #unload = new UnloadGuard();
  #phase: Phase = { name: 'queued' };
  /** The call's session. A call to an object has a private one for its journal. */
  #holder: PageSession;
  /** Undefined if the arguments are invalid. */
  #record: AnyRecord | undefined;
  #run: RemoteRun | undefined;
  /** Requests that may have reached a server. */
  #tries = 0;
  readonly #losses = new RelayLosses();
  /** No relay has heard yet that the call has lost one. */
  #hasLostRelay = false;
  /** The application reads the call as a stream. */
  #hasReader = false;
  /** The report of an earlier run holds until an item comes, since the next run may have no step to report. */
  #steps: { readonly status: StepStatus; readonly run: RemoteRun | undefined } | undefined;
  /** What the relay says that the call is waiting for. */
  #waitsFor = '';
  /** Why the last request has failed, until a relay answers again. */
  #lastFailure: RequestFailure | undefined;
  #rejectNext: ((error: unknown) => void) | undefined;
  /** Defined while the call has the turn. */
  #endTurn: (() => void) | undefined;

  constructor(target: Target, spec: CallSpec, options: CallOptions = {}) {
    const defaults = target.link.options;
    this.#target = target;
    this.#spec = spec;
    this.#method = spec.purpose === 'call' ? spec.method : spec.call.method;
    this.#holder = spec.purpose === 'call' ? (target.session ?? new PageSession()) : spec.holder;
    this.#retries = new RetryPolicy(defaults.maxStepAttempts);
    let limitMs = options.timeoutMs ?? defaults.timeoutMs ?? defaultTimeoutMs;
    if (spec.purpose === 'finish') limitMs = Math.max(limitMs, defaultTimeoutMs); // heartbeats renew it
    this.#timeout = new CallTimeout(limitMs, options.timeoutMs !== undefined, () => this.#onTimeout(limitMs));
    this.#output = this.#execute(options);
  }

  /** Rejects as soon as the call fails, also while that waits for a turn. */
  next(): Promise<IteratorResult<unknown, unknown>> {
    return new Promise((resolve, reject) => {
      this.#rejectNext = reject;
      this.#output.next().then(resolve, reject);
    });
  }

  onIterated(): void {
    this.#hasReader = true;
    this.#timeout.cancelDefault();
  }

  notAStreamError(): CallError {
    const method = this.#method;
    return new CallError('not-data', `${method}: ${notAStream}`, { done: Promise.resolve(true), method });
  }

  async leave(isAtItem: boolean): Promise<void> {
    const phase = this.#phase;
    if (phase.name === 'succeeded') return;
    if (phase.name === 'failed') {
      // The reader has not seen this failure yet.
      if (isAtItem && (phase.error.code !== 'aborted' || phase.error.unfinished === true)) await this.next();
    } else if (isAtItem && this.#record?.ownsJournal !== true) {
      this.#phase = { name: 'leaving' };
      await this.next();
    } else {
      const error = this.#abort();
      if (error.unfinished === true && !this.#target.named) throw error; // in a named session, the store knows better
      await this.#cleanup?.catch((thrown: unknown) => {
        throw thrown instanceof CallError && isStopFailure(thrown) ? markUnfinished(error) : thrown;
      });
    }
  }

  get #isStream(): boolean {
    return this.#phase.name === 'streaming' || this.#phase.name === 'leaving';
  }

  get #cleanup(): Promise<unknown> | undefined {
    return this.#phase.name === 'failed' ? this.#phase.cleanup : undefined;
  }

  /** Yields once if the call is a stream, and then its items. */
  async *#execute(options: CallOptions): AsyncGenerator<unknown, unknown> {
    try {
      const record = (this.#record = this.#openRecord(this.#encodeCall(options)));
      this.#listenForAbort(options.signal);
      await this.#begin(record);
      for (;;) {
        const end = yield* this.#attempt(record);
        if (end.type === 'result') {
          this.#end({ name: 'succeeded' });
          return end.value;
        }
        await this.#prepareRetry(end, record);
      }
    } catch (thrown) {
      const code = thrown instanceof CallError ? thrown.code : 'failed';
      throw this.#fail(this.#clientError(code, messageOf(thrown), thrown));
    } finally {
      this.#passTurn();
    }
  }

  #encodeCall(options: CallOptions): StoredCall {
    try {
      return storedCallOf(this.#spec, options);
    } catch (thrown) {
      throw this.#fail(this.#clientError('invalid-argument', messageOf(thrown), thrown));
    }
  }

  #openRecord(call: StoredCall): AnyRecord {
    const parts = { target: this.#target, spec: this.#spec, holder: this.#holder, ended: this.#ended.signal };
    return openRecord(call, { ...parts, cleanup: () => this.#cleanup });
  }

  #listenForAbort(signal: AbortSignal | undefined): void {
    if (signal?.aborted === true) return void this.#abort(signal.reason);
    signal?.addEventListener('abort', () => this.#abort(signal.reason), { signal: this.#ended.signal });
    this.#target.session?.watchClear(this.#onClear, this.#ended.signal);
    this.#target.group.add(this.#onClose);
  }

  async #begin(record: AnyRecord): Promise<void> {
    const spec = this.#spec;
    const mayAbandon = spec.purpose === 'call' && spec.method === 'save' && 'abandon' in Object(spec.input);
    this.#throwIfFailed();
    await this.#takeTurn();
    // If that fails, this call can still read, or learns that the session is unfinished.
    if (spec.purpose !== 'finish' && !mayAbandon)
      await deliverStops(stopPartsOf(this.#target, this.#holder)).catch(() => undefined);
    this.#throwIfFailed();
    if (record instanceof CallRecord) record.begin();
    this.#phase = { name: 'calling' };
  }

  async *#attempt(record: AnyRecord): AsyncGenerator<unknown, AttemptEnd> {
    // A stream that takes a journal over must keep its last owner from adding to it.
    if (this.#isStream && !record.ownsJournal && record.isUnfinished) await this.#takeTurn();
    const run = this.#nextRun(record);
    this.#retries.onAttempt();
    this.#losses.onAttempt();
    try {
      const result = yield* this.#follow(run, record);
      return result ?? this.#retries.onRunEnded(run.isInterrupted && record.hasJournal);
    } catch (thrown) {
      this.#throwIfFailed();
      if (!(thrown instanceof RequestFailure)) throw thrown;
      if (thrown.reason.type === 'overloaded') this.#tries--;
      if (run.wasRefused && record instanceof NamedRecord) record.onRefused();
      const leftMs = this.#timeout.isExplicit ? this.#timeout.leftMs : Infinity;
      const decision = this.#retries.onFailure(thrown, {
        hasJournal: record.hasJournal,
        mayBeOffline: mayBeOffline(),
        hasTimeout: this.#timeout.leftMs < Infinity,
        leftMs,
      });
      this.#lastFailure = thrown;
      if (decision.type === 'retry') this.#target.link.report(this, thrown);
      return decision.type === 'fail' ? decision : await this.#afterLoss(decision, thrown, run);
    }
  }

  /** @returns the decision, with a longer delay if the call has lost its relay once more @throws CallError gave-up */
  async #afterLoss(decision: RetryDecision, failure: RequestFailure, run: RemoteRun): Promise<RetryDecision> {
    this.#leaveRun();
    const endpoint = { http: this.#target.link.http, url: this.#url, signal: this.#ended.signal };
    const isMeantToLast = this.#isStream || this.#record?.hasJournal === true;
    const onUnanswered = (): void => this.#retries.onUnanswered(mayBeOffline());
    const pauseMs = await this.#losses.onFailure({
      failure,
      endpoint,
      run: run.name,
      isMeantToLast,
      onUnanswered,
    });
    this.#throwIfFailed();
    if (pauseMs === undefined) return decision;
    this.#hasLostRelay = true;
    if (this.#losses.hasNoAttemptsLeft) {
      const text = 'the call may be killing its servers, so it is not sent again. Check their logs.';
      throw this.#fail(this.#clientError('gave-up', text, failure));
    }
    if (decision.type !== 'retry' || pauseMs <= decision.delayMs) return decision;
    return { type: 'retry', delayMs: pauseMs, isRequested: true };
  }

  get #url(): string {
    return `${this.#target.url}/${encodeURIComponent(this.#method)}`;
  }

  #nextRun(record: AnyRecord): RemoteRun {
    this.#throwIfFailed();
    if (this.#run?.canContinue === true) {
      if (record instanceof CallRecord) record.refresh();
      return this.#run;
    }
    const { leftMs, isExplicit } = this.#timeout;
    const request = {
      ...record.request(this.#isStream),
      tries: this.#tries++,
      leftMs,
      firm: isExplicit,
      losses: this.#losses.forRelay,
      lostRelay: this.#hasLostRelay || undefined,
    };
    this.#run = new RemoteRun(this.#target.link, this.#url, request, this.#run);
    return this.#run;
  }

  /** Applies the frames of one run. @returns undefined if the call needs another run */
  async *#follow(run: RemoteRun, record: AnyRecord): AsyncGenerator<unknown, AttemptEnd | undefined> {
    for await (const frame of run.frames()) {
      this.#lastFailure = undefined;
      this.#target.link.report(this);
      this.#retries.onAnswer();
      this.#hasLostRelay = false;
      await this.#takeTurn();
      if (frame.type === 'new-session') {
        this.#tries = 0;
        if (record instanceof CallRecord) record.storeFirstToken(frame.token);
        return undefined;
      }
      const { update } = frame;
      if (update.losses !== undefined) this.#losses.onReported(update.losses);
      if (this.#isStream || record.hasJournal) this.#losses.onServed();
      if (record instanceof NamedRecord && this.#catchesUp(record, update)) return undefined;
      if (!record.store(update, this.#isStream)) return undefined;
      this.#onStored(update);
      if (this.#isStream || update.stream === true) this.#passTurn();
      if (update.stream === true && this.#phase.name === 'calling' && this.#spec.purpose !== 'finish') {
        this.#phase = { name: 'streaming' };
        this.onIterated();
        yield;
      }
      if (update.item !== undefined) {
        yield decodeText(update.item);
        this.#throwIfFailed();
        if (this.#phase.name === 'leaving') {
          await this.#takeTurn();
          return record.leaveAt(update) ? { type: 'result', value: undefined } : undefined;
        }
      }
      if (update.result !== undefined) return { type: 'result', value: decodeText(update.result) };
      if (update.error !== undefined) throw this.#fail(this.#remoteError(update.error));
    }
    return undefined;
  }

  /** @returns whether the call has to be sent again @throws CallError overloaded */
  #catchesUp(record: NamedRecord, { clockMs, missedCalls }: Update): boolean {
    if (clockMs !== undefined) record.session.clock.set(clockMs);
    if (missedCalls === undefined) return false;
    this.#tries--;
    const next = record.catchUp(missedCalls);
    if (next !== 'too-busy') return next === 'resend';
    const text = 'other callers change the session faster than this page can follow. Retry with backoff.';
    throw this.#fail(this.#clientError('overloaded', text, undefined));
  }

  #onStored({ opens, item, segments, holdsTimeout, steps, waits }: Update): void {
    this.#waitsFor = waits ?? this.#waitsFor;
    if (steps !== undefined) this.#steps = steps === 'none' ? undefined : { status: steps, run: this.#run };
    else if (item !== undefined && this.#steps?.run !== this.#run) this.#steps = undefined;
    if (opens !== undefined) this.#unload.watch(this.#ended.signal);
    if (item !== undefined || segments !== undefined) this.#retries.onProgress();
    // The steps of a stream may take any time, also after its reader has left.
    if (segments !== undefined || this.#spec.purpose === 'finish') this.#timeout.renew();
    if (holdsTimeout === true) this.#timeout.hold('step');
    else if (holdsTimeout === false) this.#timeout.release('step');
  }

  /** Waits until the next attempt is due. @throws CallError if there is none */
  async #prepareRetry(decision: RetryDecision, record: AnyRecord): Promise<void> {
    if (decision.type === 'fail') {
      await this.#takeTurn();
      record.store({ error: decision.error }, this.#isStream);
      throw this.#fail(this.#remoteError(decision.error));
    }
    if (decision.type === 'give-up') {
      const error = this.#clientError('unfinished', decision.text, this.#lastFailure);
      throw this.#fail(Object.assign(error, { data: { method: this.#method } }));
    }
    this.#leaveRun();
    if (decision.delayMs === 0) return;
    this.#throwIfFailed();
    if (decision.isRequested) this.#timeout.hold('pause');
    await sleep(Math.max(decision.delayMs, this.#unload.delayMs), this.#ended.signal);
    this.#timeout.release('pause');
  }

  /** Frees what the last attempt holds, before a wait. */
  #leaveRun(): void {
    if (this.#run?.canContinue !== true) {
      this.#run?.close();
      this.#timeout.release('step');
    }
    if (this.#isStream) this.#passTurn();
  }

  readonly #onClose = (reason: unknown): void => {
    this.#fail(this.#clientError('closed', 'closed', reason));
  };

  readonly #onClear = (): void => {
    const text = 'the session was cleared, for example by a logout. The next call starts a new session.';
    this.#fail(this.#clientError('closed', text, undefined));
  };

  #abort(reason?: unknown): CallError {
    const record = this.#record;
    const error = this.#clientError('aborted', 'aborted', reason);
    const departs = needsDeparture(this.#steps?.status, this.#hasReader);
    const parts = stopPartsOf(this.#target, this.#holder);
    let cleanup: Promise<unknown>;
    if (record instanceof NamedRecord && this.#tries > 0) {
      // Its relay may have begun steps that the page has not heard of, and would finish them as for a closed tab.
      cleanup = stopNamed(parts, record);
      Object.assign(error, {
        done: cleanup.catch(() => false).then((isDone) => isDone === true || undefined),
      });
    } else if (record instanceof CallRecord && record.ownsJournal)
      cleanup = stopSteps(parts, record, departs ? record.position : undefined);
    else return this.#fail(error);
    cleanup.catch(() => undefined); // after a signal nobody waits, and `unfinished` shows what has become of the call
    const endsCleanly = !record.ownsJournal || (departs && this.#hasReader);
    return this.#fail(endsCleanly ? error : markUnfinished(error), cleanup);
  }

  #onTimeout(limitMs: number): void {
    const failure = this.#lastFailure;
    // Step names can hold other users' data, so a browser is not told them.
    const mayBeSlowStep = !this.#timeout.isExplicit && this.#record?.ownsJournal === true;
    const hint = mayBeSlowStep
      ? "a slow step may need the option 'timeoutMs'; the server's log names it"
      : '';
    const cause = failure?.message ?? (this.#waitsFor || hint);
    const text = `no answer after ${limitMs} ms${cause && `: ${cause}`}`;
    this.#fail(
      failure?.error ? this.#remoteError(failure.error) : this.#clientError('timeout', text, failure),
    );
  }

  #clientError(code: string, text: string, cause: unknown): CallError {
    const method = this.#method;
    const done = this.#doneOf(this.#tries > 0 ? undefined : false);
    const message = withLosses(`${method}: ${text}`, this.#losses.total);
    return new CallError(code, message, { done, cause, method });
  }

  #remoteError({ code, message, data, done }: WireError): CallError {
    return new CallError(code, message, {
      data: data && decodeText(data),
      done: this.#doneOf(done),
      method: this.#method,
    });
  }

  /** `false` promises that no step has run, and a request knows nothing of the tries before a reload. */
  #doneOf(done: boolean | undefined): Promise<boolean | undefined> {
    const hasJournal = this.#record?.hasJournal ?? this.#spec.purpose !== 'call';
    return Promise.resolve(done === false && hasJournal ? undefined : done);
  }

  /** @returns the call's first failure */
  #fail(error: CallError, cleanup?: Promise<unknown>): CallError {
    if (this.#phase.name === 'failed') return this.#phase.error;
    // After a conflict, another reader continues the call.
    if (cleanup === undefined && error.code !== 'state-conflict' && this.#record?.isUnfinished === true)
      markUnfinished(error);
    // It could only be resumed on a shortened state, which may no longer fit what its steps have done. So its user has to ask for that.
    if (error.code === 'state-too-large' && this.#record instanceof CallRecord)
      this.#record.storeStop(undefined);
    Object.defineProperty(error, 'serversLost', {
      value: this.#losses.total,
      writable: true,
      configurable: true,
    });
    this.#end({ name: 'failed', error, cleanup });
    this.#rejectNext?.(error);
    return error;
  }

  #end(phase: Extract<Phase, { name: 'succeeded' | 'failed' }>): void {
    if (this.#phase.name === 'failed') return;
    this.#phase = phase;
    this.#timeout.cancel();
    this.#target.group.delete(this.#onClose);
    this.#target.link.report(this);
    this.#ended.abort();
    this.#run?.close();
  }

  #throwIfFailed(): void {
    if (this.#phase.name === 'failed') throw this.#phase.error;
  }

  async #takeTurn(): Promise<void> {
    // A stream is finished within the turn of the call that waits for it. In a named session, a stream has nothing to store.
    const needsTurn = this.#spec.purpose !== 'finish' && !(this.#target.named && this.#isStream);
    if (needsTurn) this.#endTurn ??= await this.#holder.turn();
    this.#throwIfFailed();
  }

  #passTurn(): void {
    this.#endTurn?.();
    this.#endTurn = undefined;
  }
}

export function stopPartsOf(target: Target, holder: PageSession): StopParts {
  return { target, holder, send: (...call) => answerOf(new PageCall(...call)) };
}
