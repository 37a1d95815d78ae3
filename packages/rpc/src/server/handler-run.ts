import { callFailures, usageError } from '@rserpool/rpc-engine';
import type { CallFailure, ServedCall } from '@rserpool/rpc-engine';
import { TransportError } from '@rserpool/pool-engine';
import { ErrorCode } from '@rserpool/pool';
import type { Log } from '@rserpool/pool';
import { formatThrown } from '@rserpool/pool/internal';
import { AsyncContext, messageOf } from '@rserpool/runtime';
import { CallError, isChosenFailure } from '../calls/call-error.ts';
import { checkedInput } from './contracts.ts';
import type { StandardSchema } from './contracts.ts';
import { HandlerCall } from './handler-call.ts';
import type { CallSettings } from './handler-call.ts';
import { isStream, streamEnd } from '../calls/hooks.ts';
import type { ItemMapper, ServerHook } from '../calls/hooks.ts';
import { innerMessageOf, wouldMislead } from './inner-errors.ts';
import type { Method } from './served-methods.ts';
import { rejectStreamChange } from './server-hooks.ts';
import type { CallSteps } from '../steps/call-steps.ts';
import { runScope } from '../steps/discarded-rejections.ts';
import type { Invocation } from '../steps/invocation.ts';
import { rejectionOfErrorData } from '../steps/recorded-value.ts';
import { isMeantForCaller, shownMessage } from './shown-message.ts';

/** A method, and all that its calls need. */
export interface Handler extends CallSettings {
  readonly method: Method;
  /** Undefined for a class: the method then runs on the state. */
  readonly target: object | undefined;
  readonly schema: StandardSchema | undefined;
  /** As a stream, it keeps pace with its reader. */
  readonly isPaced: boolean;
  /** All hooks of the server, nested. */
  readonly hook: ServerHook | undefined;
  readonly mapItems: ItemMapper | undefined;
  readonly ownerOf: ((call: HandlerCall) => unknown) | undefined;
  readonly log: Log;
  /** Counts the runs of all methods that have neither ended nor begun a stream. */
  readonly busy: { runs: number };
}

/** Runs a call through its hooks. Each `next` starts from the state before the call, and the last one counts if it succeeds. */
export class HandlerRun {
  readonly #handler: Handler;
  readonly #served: ServedCall;
  readonly #call: HandlerCall;
  readonly #steps: CallSteps;
  #state: object;
  /** What the last run has done with the state. */
  #last: 'none' | 'running' | 'returned' | 'threw' = 'none';
  #hasReturned = false;
  #running: Promise<unknown> | undefined;
  /** The last run that has begun to stream. */
  #streamed: Promise<unknown> | undefined;
  #isOver = false;
  #isBusy = true;

  constructor(handler: Handler, served: ServedCall, call: HandlerCall, state: object) {
    this.#handler = handler;
    this.#served = served;
    this.#call = call;
    this.#steps = HandlerCall.stepsOf(call);
    this.#state = state;
  }

  async run(): Promise<void> {
    const { hook, busy } = this.#handler;
    busy.runs++;
    try {
      let result = await (hook === undefined
        ? this.#steps.drive((invocation) => this.#runPlain(invocation))
        : hook(this.#call, () => this.#next()));
      if (isStream(result)) result = await this.#send(result);
      // The value would hide that the handler goes on to succeed, and its caller would repeat a finished call.
      if (this.#running !== undefined)
        throw usageError(
          "an 'around' hook has returned a value while the handler was still running. Await 'next', or throw a CallError to give up on the call.",
        );
      // A hook that has caught the stream's error would make a part of the items look like all of them.
      if (this.#streamed !== undefined && result !== streamEnd) await this.#streamed.then(rejectStreamChange);
      if (this.#last === 'threw') this.#served.restart(false);
      this.#restIfIdle();
      this.#served.done(result === streamEnd ? undefined : result);
    } catch (thrown) {
      this.#restIfIdle();
      this.#served.fail(this.#safeFailureOf(thrown), this.#obeysSignal(thrown));
      if (this.#running !== undefined) this.#call.onCancel();
    }
    this.#isOver = true;
    this.#steps.onEnd();
    if (this.#running !== undefined) await this.#running.catch(() => undefined);
    const { runningFunctions } = this.#steps;
    if (runningFunctions !== undefined && runningFunctions.size > 0)
      await Promise.allSettled(runningFunctions);
    if (this.#served.departure !== undefined) this.#call.onCancel(); // its steps had to end first
    this.#rest();
  }

  async #runPlain(invocation: Invocation): Promise<unknown> {
    const result = await this.#invoke(invocation);
    return isStream(result) ? this.#send(result, invocation) : result;
  }

  #restIfIdle(): void {
    if (this.#running === undefined && (this.#steps.runningFunctions?.size ?? 0) === 0) this.#rest();
  }

  #rest(): void {
    this.#releaseDrain();
    HandlerCall.rest(this.#call);
  }

  #releaseDrain(): void {
    if (this.#isBusy) this.#handler.busy.runs--;
    this.#isBusy = false;
  }

  /** While a run is under way, a hook gets that one again. */
  #next(): Promise<unknown> {
    if (this.#isOver)
      return Promise.reject(
        usageError(
          "'next' was called after its hook had ended. Await or return 'next()' in the 'around' hook.",
        ),
      );
    if (this.#running !== undefined) return this.#running;
    const running = this.#steps
      .drive((invocation) => this.#runToEnd(invocation))
      .finally(() => {
        this.#running = undefined;
        this.#steps.handBackChanges();
        const { journal } = this.#served;
        if (journal !== undefined) this.#hasReturned = journal.outcome === 'returned';
        if (journal === undefined ? this.#steps.invocation?.isDiscarded === true : !this.#hasReturned)
          this.#last = 'threw';
      });
    running.catch(() => undefined); // the hook may have stopped waiting
    this.#running = running;
    return running;
  }

  async #runToEnd(invocation: Invocation): Promise<unknown> {
    let result;
    try {
      result = await this.#invoke(invocation);
    } catch (thrown) {
      this.#onThrow(invocation);
      throw thrown;
    }
    if (isStream(result)) return this.#send(this.#watched(result, invocation), invocation);
    this.#onReturn(invocation);
    return result;
  }

  #invoke(invocation: Invocation): unknown {
    return this.#handler.ownerOf === undefined
      ? this.#inMethodContext(invocation, () => this.#callMethod(invocation))
      : this.#invokeAsOwner(invocation);
  }

  async #invokeAsOwner(invocation: Invocation): Promise<unknown> {
    const owner = await this.#handler.ownerOf?.(this.#call);
    const name = nameOfOwner(owner);
    if (this.#served.claim(name))
      return this.#inMethodContext(invocation, () => this.#callMethod(invocation));
    const text =
      name === undefined && this.#served.isNamed
        ? "a named session needs a user, and 'owner' has returned none for this caller. Sign in as a user who may use the session."
        : 'the session or the call belongs to another user. Sign in as that user, or start a new session.';
    throw new CallError('wrong-owner', `${this.#call.method}: ${text}`);
  }

  /** A call that is finished for another caller must not find that one's login in the async context. */
  #inMethodContext<T>(invocation: Invocation | undefined, work: () => T): T {
    if (this.#served.finishing !== 'for-caller' || invocation === undefined) return work();
    return AsyncContext.root.run(() => runScope.run(invocation, work));
  }

  #callMethod(invocation: Invocation): unknown {
    const { method, target, schema, hook, ownerOf } = this.#handler;
    if (hook !== undefined || this.#served.finishing !== undefined) HandlerCall.captureContext(this.#call);
    const duplicate = this.#served.checkKey();
    if (duplicate !== undefined) throw CallError.from(duplicate, duplicate.done === 'yes' || undefined);
    if (this.#last !== 'none') this.#state = this.#served.restart(true);
    this.#last = 'running';
    const self = target ?? this.#state;
    const input = this.#call.beginRun(this.#input());
    invocation.onMethodCall(target === undefined ? self : undefined);
    const call = HandlerCall.boundTo(this.#call, invocation, (hook ?? ownerOf) !== undefined);
    if (schema === undefined) return method.call(self, input, call);
    const validation = checkedInput(schema, this.#call.method, input);
    const checkedValue = this.#steps.checks?.watchSchema(validation) ?? validation;
    return checkedValue.then((checked) => method.call(self, checked, call));
  }

  #input(): unknown {
    try {
      return this.#served.input;
    } catch (thrown) {
      throw new CallError(ErrorCode.invalidArgument, `${this.#call.method}: ${messageOf(thrown)}`);
    }
  }

  async *#watched(items: AsyncIterable<unknown>, invocation: Invocation): AsyncGenerator {
    try {
      yield* items;
    } catch (thrown) {
      if (!this.#steps.isStop(thrown)) {
        this.#onThrow(invocation);
        throw thrown;
      }
    }
    this.#onReturn(invocation);
  }

  async #send(items: AsyncIterable<unknown>, invocation?: Invocation): Promise<unknown> {
    const { mapItems, isPaced } = this.#handler;
    this.#streamed = this.#running;
    this.#releaseDrain(); // a stream whose reader has left may wait for its next event for ever
    try {
      const sent = mapItems === undefined ? items : this.#mapped(items, mapItems);
      await this.#inMethodContext(invocation, () => this.#call.sendAll(sent, isPaced, invocation));
      return streamEnd;
    } catch (thrown) {
      this.#onThrow(invocation);
      if (!(thrown instanceof TransportError)) throw thrown;
      if (!isMeantForCaller(thrown)) this.#logException(thrown);
      throw new CallError(callFailures.notData, this.#shownMessage(thrown));
    }
  }

  async *#mapped(items: AsyncIterable<unknown>, mapItems: ItemMapper): AsyncGenerator {
    const call = this.#call;
    let hasDropped = false;
    for await (const item of items) {
      const mapped = await mapItems(item, call);
      const isDropped = mapped === undefined;
      hasDropped ||= isDropped;
      // After a failover, such a handler would leave out too few items.
      if (hasDropped && call.hasReadReceived)
        throw usageError(
          `${call.method}: 'mapItems' cannot drop items of a stream that reads 'call.received'. Return a placeholder item, or filter in the handler.`,
        );
      if (!isDropped) yield mapped;
      else if (this.#steps.invocation?.run === undefined && call.signal.aborted) return;
    }
  }

  /** A discarded invocation can end while the next one is running, so its end does not count. */
  #onThrow(invocation: Invocation | undefined): void {
    if (invocation?.isDiscarded !== true) this.#last = 'threw';
  }

  #onReturn(invocation: Invocation): void {
    if (invocation.isDiscarded) return;
    this.#last = 'returned';
    this.#hasReturned = true;
  }

  /** Whether an exception only says that the call's signal has stopped the handler. */
  #obeysSignal(thrown: unknown): boolean {
    try {
      const isError = thrown instanceof Error || Error.isError(thrown);
      const isAbort =
        thrown instanceof CallError
          ? thrown.code === ErrorCode.aborted
          : isError && thrown.name === 'AbortError';
      return isAbort && this.#call.signal.aborted;
    } catch {
      return false; // its name is a getter that throws
    }
  }

  /** Reading an exception can throw too, as with a getter or a proxy. That must not crash the server. */
  #safeFailureOf(thrown: unknown): CallFailure {
    try {
      return this.#failureOf(thrown);
    } catch (unreadable) {
      return { ...this.#failureOf(unreadable), done: 'perhaps' };
    }
  }

  #failureOf(thrown: unknown): CallFailure {
    const isUnknown = this.#running !== undefined || CallError.mayBeDone(thrown);
    const perhaps = isUnknown ? 'perhaps' : undefined;
    const done = this.#hasReturned ? 'yes' : perhaps;
    if (thrown instanceof CallError && !wouldMislead(thrown, this.#handler.target === undefined)) {
      const { code, data } = thrown;
      if (!isMeantForCaller(thrown)) this.#logException(thrown);
      const message = this.#shownMessage(thrown);
      const rejection = data === undefined ? undefined : rejectionOfErrorData(data);
      if (rejection === undefined)
        return { code, message, data, done, ...(isChosenFailure(thrown) && { chosen: true }) };
      const text = `${this.#call.method}: its error '${code}' cannot be sent, because ${rejection}`;
      return { code: callFailures.notData, message: text, done };
    }
    this.#logException(thrown);
    const message = thrown instanceof CallError ? innerMessageOf(thrown) : this.#shownMessage(thrown);
    return { code: callFailures.failed, message: message + this.#hintFor(thrown), done };
  }

  #shownMessage(thrown: unknown): string {
    return shownMessage(thrown, this.#handler.testing !== undefined);
  }

  #logException(thrown: unknown): void {
    if (this.#obeysSignal(thrown)) return;
    HandlerCall.runInContext(this.#call, () =>
      this.#handler.log('error', 'handler threw', { text: formatThrown(thrown), method: this.#call.method }),
    );
  }

  #hintFor(thrown: unknown): string {
    // These are V8's texts for `pay(call)`, which has got the input in place of its Call.
    const lacksCall =
      this.#handler.method.length === 1 &&
      /\(reading 'step'\)$|\bcall\.(step|stream) is not a function/.test(messageOf(thrown));
    return lacksCall ? ` (the Call comes second, as in ${this.#call.method}(input, call))` : '';
  }
}

/** @throws TypeError for what would give all users one name, such as an object or NaN */
function nameOfOwner(owner: unknown): string | undefined {
  if (owner === undefined || owner === null || owner === '') return undefined;
  if (typeof owner === 'string') return owner;
  if (typeof owner === 'bigint' || (typeof owner === 'number' && Number.isSafeInteger(owner)))
    return String(owner);
  throw usageError(`'owner' must return a string, an integer or undefined, got ${messageOf(owner)}`);
}
