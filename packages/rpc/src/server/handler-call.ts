import { callFailures, usageError } from '@rserpool/rpc-engine';
import type { CallEnding, HeldBudget, RunningCall, ServedCall } from '@rserpool/rpc-engine';
import { ErrorCode } from '@rserpool/pool';
import { guarded } from '@rserpool/pool/internal';
import { CallError } from '../calls/call-error.ts';
import type { Call } from '../calls/call-types.ts';
import { Cancellation } from './cancellation.ts';
import { itemQueue } from '../client/item-reader.ts';
import type { ItemQueue } from '../client/item-reader.ts';
import { readOnce } from './read-once.ts';
import { SubscriberQueue } from './subscriber-queue.ts';
import { CallSteps } from '../steps/call-steps.ts';
import type { StepSettings } from '../steps/call-steps.ts';
import type { Invocation } from '../steps/invocation.ts';
import { dataMember, encodeMember } from '../steps/recorded-caller.ts';
import type { Members } from '../steps/recorded-caller.ts';
import { runAsCleanup, StepGroup } from '../steps/stop-exemptions.ts';
import type { StepFunction, StreamFunction } from '../steps/step-types.ts';

// The methods behind `liveStream`, `uninterrupted`, `removedStep` and `deleteSession`. The symbols are global, since a bundle can have a second copy of the library.
export const declareLive = Symbol.for('rserpool.declareLive');
export const runGroup = Symbol.for('rserpool.runGroup');
export const declareRemoved = Symbol.for('rserpool.declareRemoved');
export const declareDeleted = Symbol.for('rserpool.declareDeleted');

/** For `@rserpool/opentelemetry`. */
const onOutcome = Symbol.for('rserpool.onOutcome');

const ignore = (): void => undefined;

export interface CallSettings extends StepSettings {
  /** Undefined with `memoryBudget: false`. */
  readonly budget: HeldBudget | undefined;
}

/**
 * A handler's {@link Call}. Add no public instance member, since applications own all other names on it: offer a new feature as a function
 * that takes the call. The class does not say `implements Call`, since applications add members to that interface.
 */
export class HandlerCall implements RunningCall {
  readonly pool: string;
  context: unknown;
  readonly #served: ServedCall;
  /** The server's option, which a hook may replace in `context`. */
  readonly #context: unknown;
  readonly #cancellation = new Cancellation();
  readonly #steps: CallSteps;
  readonly #budget: HeldBudget | undefined;
  /** Undefined once the handler, its hooks and its steps have ended. */
  #onRest: (() => void) | undefined = ignore;
  #hasReadKey = false;
  #onCredit: (() => void) | undefined;
  #hasReadReceived = false;
  /** This run has called `liveStream`. */
  #isLive = false;
  #parts: ItemQueue | undefined;

  constructor(served: ServedCall, pool: string, context: unknown, settings: CallSettings) {
    this.#steps = new CallSteps(served, this, this.#cancellation, settings);
    this.#served = served;
    this.#budget = settings.budget;
    this.pool = pool;
    this.context = this.#context = context;
  }

  /** These helpers are static, since applications own all other names on a Call. */
  static stepsOf(call: HandlerCall): CallSteps {
    return call.#steps;
  }

  /**
   * The method's view of the Call. Its steps belong to one invocation, so that a run which is unwinding cannot start a step in the next run.
   * In a replay, it has the first caller's members, and the hooks keep theirs.
   */
  static boundTo(call: HandlerCall, invocation: Invocation, hasHooks: boolean): HandlerCall {
    const { isResumable, journal } = call.#served;
    const keepsCaller = (hasHooks && isResumable) || journal !== undefined;
    const members = keepsCaller ? call.#callerMembers() : undefined;
    const restored = members && call.#steps.restoreCaller(invocation, members, call.#context);
    return new Proxy(restored === undefined ? call : call.#copyWith(restored), {
      get(target, name): unknown {
        if (Object.hasOwn(target, name)) {
          const member = members?.get(name);
          if (typeof member?.value === 'object') encodeMember(member);
          return Reflect.get(target, name);
        }
        // The members of the class use private fields, which a proxy and a copy lack.
        const value: unknown = Reflect.get(HandlerCall.prototype, name, call);
        if (typeof value !== 'function') return value;
        return name === 'step' || name === 'stream' ? invocation[name].bind(invocation) : value.bind(call);
      },
      // A hook may read afterwards what the method has set.
      set: (target, name, value) =>
        Reflect.set(call, name, value) &&
        (target === call || Reflect.defineProperty(target, name, dataMember(value))),
    });
  }

  /** Adds what hooks have entered to the async context of the handler. */
  static captureContext(call: HandlerCall): void {
    call.#cancellation.captureContext();
  }

  /** Runs an action in the async context of the handler, which includes what hooks have entered. */
  static runInContext(call: HandlerCall, action: () => void): void {
    call.#cancellation.context.run(action);
  }

  /** Nothing of the call takes room at the server any more. */
  static rest(call: HandlerCall): void {
    const onRest = call.#onRest;
    call.#onRest = undefined;
    onRest?.();
  }

  get method(): string {
    return this.#served.method;
  }

  get key(): string {
    if (this.#served.isNamed)
      throw usageError(
        `${this.method}: a named session has no 'call.key', because a call that loses a race runs again on another state. Put the side effect into 'call.step', and use the step's key.`,
      );
    this.#hasReadKey = true;
    return this.#served.key;
  }

  get attempt(): number {
    return this.#served.attempt;
  }

  get meta(): Call['meta'] {
    return this.#steps.sender.meta;
  }

  get identity(): string | undefined {
    return this.#steps.sender.identity;
  }

  /** Hooks may put their own in its place, as they may add any other property. */
  set identity(value: string | undefined) {
    Object.defineProperty(this, 'identity', { value, writable: true, enumerable: true });
  }

  get deadline(): number {
    return Math.floor(Date.now() + this.#served.remainingMs);
  }

  set deadline(value: number) {
    Object.defineProperty(this, 'deadline', { value, writable: true, enumerable: true });
  }

  get received(): number {
    this.#steps.exclude("'call.received'");
    this.#hasReadReceived = true;
    this.#served.onMayBeQuiet();
    return this.#served.received;
  }

  set received(value: number) {
    Object.defineProperty(this, 'received', { value, writable: true, enumerable: true });
  }

  /** Bound, since handlers destructure their Call. */
  get step(): StepFunction {
    return this.#steps.step.bind(this.#steps) as StepFunction;
  }

  set step(value: StepFunction) {
    Object.defineProperty(this, 'step', { value, writable: true, enumerable: true, configurable: true });
  }

  get stream(): StreamFunction {
    return this.#steps.stream.bind(this.#steps) as StreamFunction;
  }

  set stream(value: StreamFunction) {
    Object.defineProperty(this, 'stream', { value, writable: true, enumerable: true, configurable: true });
  }

  get hasReadReceived(): boolean {
    return this.#hasReadReceived;
  }

  get signal(): AbortSignal {
    return this.#cancellation.signal;
  }

  get #isCancelled(): boolean {
    return this.#cancellation.hasFired;
  }

  /** In `add(sku, count)`, `count` is this object. That must not end as a total of "0[object Object]". */
  [Symbol.toPrimitive](): never {
    throw usageError(
      `${this.method}: the second parameter of a handler is its Call. Put all inputs into the first parameter, as one object.`,
    );
  }

  [declareLive](): void {
    if (this.#isLive) return;
    const { invocation } = this.#steps;
    if (invocation?.isRunning !== true || invocation.plainItems > 0)
      throw usageError(`${this.method}: call 'liveStream(call)' in the handler, before its first 'yield'.`);
    this.#steps.exclude("'liveStream'");
    this.#isLive = true;
    this.#served.continues('live');
  }

  [runGroup](steps: () => unknown): Promise<unknown> {
    return StepGroup.run(this.#served, steps);
  }

  [declareRemoved](name: string): void {
    this.#steps.onRemovedStep(name);
  }

  [declareDeleted](): void {
    if (!this.#served.isNamed)
      throw usageError(
        `${this.method}: 'deleteSession' needs a named session. Other sessions live only in their client.`,
      );
    this.#served.deleteSession();
  }

  [onOutcome](listener: (outcome: CallEnding) => void): void {
    const { host } = this.#served;
    this.#served.onOutcome(guarded('outcome', listener, (...entry) => host.log(...entry)));
  }

  /** The handler is about to run. @returns its input, with the upload if there is one */
  beginRun(input: unknown): unknown {
    const { upload } = this.#served;
    this.#hasReadReceived = this.#hasReadKey = this.#isLive = false;
    if (upload === undefined) return input;
    if (this.#parts !== undefined) throw this.#uploadLost();
    const parts = readOnce(this.#readParts(), () => this.#uploadLost());
    return upload === '' ? parts : { ...(input as object), [upload]: parts };
  }

  /** @param invocation undefined for a stream that a hook has returned */
  async sendAll(
    items: AsyncIterable<unknown>,
    isPaced: boolean,
    invocation: Invocation | undefined,
  ): Promise<void> {
    const served = this.#served;
    const steps = this.#steps;
    const hasBegun = invocation?.isDiscarded !== true && served.beginStream(isPaced);
    if (this.#hasReadReceived) served.continues();
    if (!hasBegun || !(served.mayBegin || (await this.#readerAsks()))) {
      if (invocation?.isDiscarded !== true) served.continues();
      await items[Symbol.asyncIterator]().return?.();
      return;
    }
    let tooSlow: CallError | undefined;
    const queue = new SubscriberQueue(items, {
      host: served.host,
      budget: this.#budget,
      isPaced,
      onTooSlow: (cause) => (tooSlow = this.#endAsTooSlow(cause)),
    });
    try {
      for await (const item of queue) {
        if (invocation?.hasReachedSteps === true) {
          if (await invocation.onItem(item, () => (served.item(item, true) ? undefined : this.#credit())))
            continue;
          await runAsCleanup(served, () => queue.return());
          break;
        }
        if (invocation !== undefined) invocation.plainItems++;
        this.#continues();
        if (!served.item(item)) await (this.#isLive ? queue.awaitReader(this.#credit()) : this.#credit());
        if (!this.#isCancelled) continue;
        this.#cancellation.fire();
        break; // ends the generator too
      }
    } catch (thrown) {
      if (!steps.isStop(thrown)) throw thrown;
    } finally {
      queue.close();
    }
    if (tooSlow !== undefined) throw tooSlow;
    this.#continues();
  }

  outlives(onEnd: () => void): boolean {
    return (this.#onRest &&= onEnd) !== undefined;
  }

  onDeparture(): void {
    this.#steps.invocation?.run?.onDeparture();
  }

  onCancel(hasMoved = false): void {
    this.#steps.onCancel(hasMoved);
    this.#cancellation.fire(hasMoved);
    this.#parts?.end(this.#cutOff());
    this.onCredit();
  }

  onCredit(): void {
    this.#onCredit?.();
  }

  onPart(part: IteratorResult<unknown, unknown>): void {
    if (part.done === true) this.#parts?.end();
    else this.#parts?.push(part); // a large part is decoded when its value is read
  }

  /** What says who the caller is: the properties that hooks have set. */
  #callerMembers(): Members {
    const members = new Map<string | symbol, PropertyDescriptor>();
    for (const name of Reflect.ownKeys(this))
      if (name !== 'pool' && (name !== 'context' || this.context !== this.#context))
        members.set(name, Reflect.getOwnPropertyDescriptor(this, name) ?? {});
    return members;
  }

  #copyWith(members: Members): HandlerCall {
    const copy = { __proto__: HandlerCall.prototype, pool: this.pool, context: this.#context };
    for (const [name, member] of members)
      Object.defineProperty(copy, name, { ...member, configurable: true });
    return copy as unknown as HandlerCall;
  }

  /** @throws TypeError if the next run would lack what this one does for the items that it would leave out */
  #continues(): void {
    if (this.#isLive && this.#served.hasEffects)
      throw usageError(
        `${this.method}: a stream that calls 'liveStream' cannot change the session state. Change it in another method.`,
      );
    if (!this.#hasReadReceived) return;
    this.#served.continues();
    if (this.#hasReadKey || this.#served.hasEffects)
      throw usageError(
        `${this.method}: a stream that reads 'call.received' can neither have side effects nor change the state. Use 'call.step' and 'call.stream' instead.`,
      );
  }

  /** Tells the reader first, since the handler's cleanup may take long. @returns the error for the hooks */
  #endAsTooSlow(cause: string): CallError {
    const code = callFailures.tooSlow;
    const message = `${this.method}: the reader has fallen behind, and ${cause}. Later items are lost. Subscribe again, and read faster.`;
    this.#served.fail({ code, message });
    this.onCancel();
    return new CallError(code, message);
  }

  /** @returns false if it has left instead */
  async #readerAsks(): Promise<boolean> {
    while (!this.#served.mayBegin && !this.#isCancelled) await this.#credit();
    return !this.#isCancelled;
  }

  async #credit(): Promise<void> {
    if (!this.#isCancelled) await new Promise<void>((resolve) => (this.#onCredit = resolve));
  }

  async *#readParts(): AsyncGenerator {
    if (this.#isCancelled) throw this.#cutOff();
    let taken = 0;
    this.#parts = itemQueue();
    this.#served.pull(taken);
    for await (const { value } of this.#parts) {
      this.#served.pull(++taken);
      yield value;
    }
  }

  #uploadLost(): CallError {
    return new CallError(
      'upload-lost',
      `${this.method}: an upload that has been read cannot be read again. Iterate it once, and do not retry the handler from a hook.`,
    );
  }

  /** Half an upload must not look like a whole one. */
  #cutOff(): CallError {
    return new CallError(
      ErrorCode.aborted,
      `${this.method}: the upload was interrupted before its last part`,
    );
  }
}
