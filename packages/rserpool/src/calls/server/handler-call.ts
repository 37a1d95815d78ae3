import { canonicalForm, sortedForm } from '@rserpool/call-engine';
import type { CheckpointEnd, EncodedValue, KeyOrder, RunningCall, ServedCall } from '@rserpool/call-engine';
import { ErrorCode } from '@rserpool/pool';
import { warnOnce } from '@rserpool/pool/internal';
import { CallError } from '../call-error.ts';
import type { Call } from '../call-types.ts';
import { Cancellation } from './cancellation.ts';
import { itemQueue } from '../client/item-reader.ts';
import type { ItemQueue } from '../client/item-reader.ts';
import { readOnce } from './read-once.ts';
import { digest } from './state-keys.ts';
import { CallSteps } from './steps/call-steps.ts';
import type { StepSettings } from './steps/call-steps.ts';
import type { Invocation } from './steps/invocation.ts';

export interface CallSettings extends StepSettings {
  /** It may make checkpoints, and leave out items although it has effects. */
  readonly resumesByHand: boolean;
  /** A loop over an upload that has ended gets no parts, instead of an error. */
  readonly allowsUploadReuse: boolean;
}

/** The method behind `liveStream`. The symbol is global, since a bundle can have a second copy of the library. */
export const declareLive = Symbol.for('rserpool.declareLive');

const ignore = (): void => undefined;

/**
 * What every {@link Call} has. Add no public instance member; `call-members.ts` says why. The class does not say `implements Call`,
 * since applications add members to that interface.
 */
export class HandlerCall implements RunningCall {
  readonly pool: string;
  context: unknown;
  readonly #served: ServedCall;
  readonly #settings: CallSettings;
  readonly #cancellation = new Cancellation();
  readonly #steps: CallSteps;
  /** Undefined once the handler, its hooks and its steps have ended, or have become a stream. */
  #onRest: (() => void) | undefined = ignore;
  #hasReadKey = false;
  #onCredit: (() => void) | undefined;
  #hasReadReceived = false;
  /** This run has called `liveStream`. */
  #isLive = false;
  #parts: ItemQueue | undefined;
  /** How often this run has made each call to another service: without a place, and at the last place. */
  #inner: Map<string, number> | undefined;
  #innerAt: { readonly place: string; readonly counts: Map<string, number> } | undefined;
  /** Those calls, except the ones that are known not to be done. */
  #innerCalls = 0;

  constructor(served: ServedCall, pool: string, context: unknown, settings: CallSettings) {
    this.#settings = settings;
    this.#steps = new CallSteps(served, this, this.#cancellation, settings);
    this.#served = served;
    this.pool = pool;
    this.context = context;
  }

  /** These helpers are static, since applications own all other names on a Call. */
  static stepsOf(call: HandlerCall): CallSteps {
    return call.#steps;
  }

  /** A view of the Call whose steps belong to one invocation, so that a run which is unwinding cannot start a step in the next run. */
  static boundTo(call: HandlerCall, invocation: Invocation): HandlerCall {
    return new Proxy(call, {
      get(target, name): unknown {
        const value: unknown = Reflect.get(target, name);
        if (typeof value !== 'function' || Object.hasOwn(target, name)) return value;
        // The methods of the class use private fields, which a proxy lacks.
        return name === 'step' || name === 'stream' ? invocation[name].bind(invocation) : value.bind(target);
      },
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
    this.#hasReadKey = true;
    return this.#served.key;
  }

  get attempt(): number {
    return this.#served.attempt;
  }

  get meta(): Call['meta'] {
    return this.#served.meta;
  }

  get identity(): string | undefined {
    return this.#served.identity;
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
    return this.#served.received;
  }

  set received(value: number) {
    Object.defineProperty(this, 'received', { value, writable: true, enumerable: true });
  }

  /** Bound, since handlers take it out of their Call. */
  get checkpoint(): () => Promise<void> {
    return () => {
      if (!this.#settings.resumesByHand)
        throw new TypeError(
          `${this.method}: there is no 'checkpoint' in 'rserpool/rpc', or with 'strict'. Record progress with 'call.step' instead.`,
        );
      this.#steps.exclude("'call.checkpoint'");
      const checkpoint = this.#checkpoint();
      checkpoint.catch(() => undefined); // a handler that does not await it must not end the process
      return checkpoint;
    };
  }

  set checkpoint(value: () => Promise<void>) {
    Object.defineProperty(this, 'checkpoint', { value, writable: true, enumerable: true });
  }

  get hasReadReceived(): boolean {
    return this.#hasReadReceived;
  }

  get signal(): AbortSignal {
    return this.#cancellation.signal;
  }

  get innerSignal(): AbortSignal {
    return this.#cancellation.innerSignal;
  }

  get #isCancelled(): boolean {
    return this.#cancellation.hasFired;
  }

  get leftMs(): number {
    return Math.max(0, Math.ceil(this.#served.remainingMs));
  }

  /** Another service may have done something for it. */
  get hasEffects(): boolean {
    return this.#innerCalls > 0;
  }

  /** In `add(sku, count)`, `count` is this object. That must not end as a total of "0[object Object]". */
  [Symbol.toPrimitive](): never {
    throw new TypeError(
      `${this.method}: the second parameter of a handler is its Call. Put all inputs into the first parameter, as one object.`,
    );
  }

  [declareLive](): void {
    if (this.#isLive) return;
    if (this.#settings.resumesByHand)
      throw new TypeError(
        `${this.method}: 'liveStream' needs a server of 'rserpool/rpc', or the option 'strict'.`,
      );
    const { invocation } = this.#steps;
    if (invocation?.isRunning !== true || invocation.plainItems > 0)
      throw new TypeError(
        `${this.method}: call 'liveStream(call)' in the handler, before its first 'yield'.`,
      );
    this.#steps.exclude("'liveStream'");
    this.#isLive = true;
    this.#served.continues('live');
  }

  innerOrder(hasOwnKey: boolean, input?: EncodedValue): KeyOrder {
    const order = this.#served.keyScheme.innerOrder[hasOwnKey ? 'own' : 'inherited'];
    if (order === 'sorted' && sortedForm(input) !== canonicalForm(input)) this.#served.onNewerKey();
    return order;
  }

  keyOfInner(pool: string, method: string, input: EncodedValue, hasOwnKey = false): string {
    const served = this.#served;
    if (!hasOwnKey)
      this.#steps.exclude("'{ parent: call }'. Make that call in a step, with '{ parent: step }'");
    const form = served.keyScheme.innerFormOf(input);
    const name = digest(JSON.stringify([pool, method, digest(form ?? '')]));
    if (this.#hasReadReceived) served.continues();
    const { key, place } = served.innerKey(name);
    if (place !== '' && !hasOwnKey) served.onNewerKey();
    if (place !== '' && place !== this.#innerAt?.place) this.#innerAt = { place, counts: new Map() };
    const counts =
      (place === '' ? undefined : this.#innerAt?.counts) ?? (this.#inner ??= new Map<string, number>());
    const count = (counts.get(name) ?? 0) + 1;
    counts.set(name, count);
    return place === '' ? `${key}/${count}` : `${key}/${place}/${count}`;
  }

  countInnerEffects(calls: number): void {
    this.#served.countInnerEffects(calls);
  }

  countInner(calls: number): void {
    this.#innerCalls += calls;
  }

  /** The handler is about to run. @returns its input, with the upload if there is one */
  beginRun(input: unknown): unknown {
    const { upload } = this.#served;
    this.#inner = this.#innerAt = undefined;
    this.#hasReadReceived = this.#hasReadKey = this.#isLive = false;
    if (upload === undefined) return input;
    if (this.#parts !== undefined) throw this.#uploadLost();
    const parts = this.#settings.allowsUploadReuse
      ? this.#readParts()
      : readOnce(this.#readParts(), () => this.#uploadLost());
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
    try {
      for await (const item of items) {
        if (invocation?.hasReachedSteps === true) {
          if (await invocation.onItem(item, () => (served.item(item, true) ? undefined : this.#credit())))
            continue;
          break;
        }
        if (invocation !== undefined) invocation.plainItems++;
        this.#continues();
        if (!served.item(item)) await this.#credit();
        if (!this.#isCancelled) continue;
        this.#cancellation.fire(); // the next run makes other calls than this one's `finally`
        break; // ends the generator too
      }
    } catch (thrown) {
      if (!steps.isStop(thrown)) throw thrown;
    }
    this.#continues();
  }

  outlives(onEnd: () => void): boolean {
    return (this.#onRest &&= onEnd) !== undefined;
  }

  onDeparture(): void {
    this.#steps.invocation?.run?.schedule();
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

  /** @throws TypeError if the next run would lack what this one does for the items that it would leave out */
  #continues(): void {
    if (this.#isLive && this.#served.hasEffects)
      throw new TypeError(
        `${this.method}: a stream that calls 'liveStream' cannot change the session state. Change it in another method.`,
      );
    if (!this.#hasReadReceived) return;
    this.#served.continues();
    if (!this.#settings.resumesByHand && (this.#hasReadKey || this.#served.hasEffects))
      throw new TypeError(
        `${this.method}: a stream that reads 'call.received' can neither have side effects nor change the state. Use 'call.step' and 'call.stream' instead.`,
      );
  }

  async #checkpoint(): Promise<void> {
    const served = this.#served;
    // The next server would get all parts again, also those that the state has already.
    if (served.upload !== undefined)
      throw new TypeError(
        `${this.method}: an upload cannot have checkpoints. Remove 'call.checkpoint()', or split the upload into several calls.`,
      );
    if (this.#hasReadReceived) served.continues();
    const end = await new Promise<CheckpointEnd>((resolve) => served.checkpoint(resolve));
    if (end === 'unsupported')
      warnOnce(
        "'call.checkpoint()' commits nothing for clients before 0.3, or with compatibility '0.2'. Upgrade the clients, and remove that setting.",
        'Warning',
      );
    else if (end === 'over' || this.#isCancelled) {
      this.#cancellation.fire();
      throw this.#steps.stopError;
    }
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
