import { setMaxListeners } from 'node:events';
import { canonicalForm, sortedForm } from '@rserpool/core';
import type { CheckpointEnd, EncodedValue, KeyOrder, RunningCall, ServedCall } from '@rserpool/core';
import { warnOnce } from '../compatibility/deprecations.ts';
import { ErrorCode } from '../rserpool-error.ts';
import { CallError } from './call-error.ts';
import type { Call } from './call-types.ts';
import { itemQueue } from './item-reader.ts';
import type { ItemQueue } from './item-reader.ts';
import type { ParentCall } from './parent-call.ts';
import { digest } from './state-keys.ts';

/** The {@link Call} that a handler gets. It does not say `implements`, since applications add members to that interface. */
export class HandlerCall implements RunningCall, ParentCall {
  readonly pool: string;
  context: unknown;
  readonly #served: ServedCall;
  #cancellation: AbortController | undefined;
  #isCancelled = false;
  #onCredit: (() => void) | undefined;
  #hasReadReceived = false;
  #parts: ItemQueue | undefined;
  /** How often this run has made each call to another service: without a place, and at the last place. */
  #inner: Map<string, number> | undefined;
  #innerAt: { readonly place: string; readonly counts: Map<string, number> } | undefined;
  /** Those calls, except the ones that are known not to be done. */
  #innerCalls = 0;
  /** What a checkpoint has thrown to end the handler. */
  #stop: Error | undefined;

  constructor(served: ServedCall, pool: string, context: unknown) {
    this.#served = served;
    this.pool = pool;
    this.context = context;
  }

  get method(): string {
    return this.#served.method;
  }

  get key(): string {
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
    this.#hasReadReceived = true;
    return this.#served.received;
  }

  set received(value: number) {
    Object.defineProperty(this, 'received', { value, writable: true, enumerable: true });
  }

  /** Bound, since handlers take it out of their Call. */
  get checkpoint(): () => Promise<void> {
    return () => {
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
    if (this.#cancellation === undefined) {
      this.#cancellation = new AbortController(); // most handlers need none
      setMaxListeners(Infinity, this.#cancellation.signal); // one for each call that has this one as its parent
    }
    if (this.#isCancelled) this.#cancellation.abort();
    return this.#cancellation.signal;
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
      `${this.method}: the second parameter of a handler is its Call. Put all inputs into the first`,
    );
  }

  innerOrder(hasOwnKey: boolean, input?: EncodedValue): KeyOrder {
    const order = this.#served.keyScheme.innerOrder[hasOwnKey ? 'own' : 'inherited'];
    if (order === 'sorted' && sortedForm(input) !== canonicalForm(input)) this.#served.onNewerKey();
    return order;
  }

  keyOfInner(pool: string, method: string, input: EncodedValue, hasOwnKey = false): string {
    const served = this.#served;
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
    this.#hasReadReceived = false;
    if (upload === undefined) return input;
    if (this.#parts !== undefined)
      throw new CallError('upload-lost', `${this.method}: an upload that has been read cannot be read again`);
    return upload === '' ? this.#readParts() : { ...(input as object), [upload]: this.#readParts() };
  }

  async sendAll(items: AsyncIterable<unknown>, isPaced: boolean): Promise<void> {
    const served = this.#served;
    const hasBegun = served.beginStream(isPaced);
    if (this.#hasReadReceived) served.continues();
    if (!hasBegun || !(served.mayBegin || (await this.#readerAsks()))) {
      served.continues();
      await items[Symbol.asyncIterator]().return?.();
      return;
    }
    try {
      for await (const item of items) {
        if (this.#hasReadReceived) served.continues();
        if (!served.item(item)) await this.#credit();
        if (this.#isCancelled) break; // ends the generator too
      }
    } catch (thrown) {
      if (!this.isStop(thrown)) throw thrown;
    }
    if (this.#hasReadReceived) served.continues();
  }

  /** Whether a checkpoint has thrown this, because nobody waits for the call. For a stream that is the same as to be left at a `yield`. */
  isStop(thrown: unknown): boolean {
    return thrown !== undefined && thrown === this.#stop;
  }

  onCancel(): void {
    this.#isCancelled = true;
    this.#cancellation?.abort();
    this.#parts?.end(this.#cutOff());
    this.onCredit();
  }

  onCredit(): void {
    this.#onCredit?.();
  }

  onPart({ done, value }: IteratorResult<unknown, unknown>): void {
    if (done === true) this.#parts?.end();
    else this.#parts?.push({ value });
  }

  async #checkpoint(): Promise<void> {
    const served = this.#served;
    // The next server would get all parts again, also those that the state has already.
    if (served.upload !== undefined) throw new TypeError(`${this.method}: an upload cannot have checkpoints`);
    if (this.#hasReadReceived) served.continues();
    const end = await new Promise<CheckpointEnd>((resolve) => served.checkpoint(resolve));
    if (end === 'unsupported')
      warnOnce(
        "'call.checkpoint()' commits nothing for clients before 0.3, or with compatibility '0.2'",
        'Warning',
      );
    else if (end === 'over' || this.#isCancelled)
      throw (this.#stop ??= Object.assign(new Error('nobody waits for the call any more'), {
        name: 'AbortError',
      }));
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

  /** Half an upload must not look like a whole one. */
  #cutOff(): CallError {
    return new CallError(ErrorCode.aborted, `${this.method}: the upload was cut off`);
  }
}
