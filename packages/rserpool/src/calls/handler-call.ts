import { setMaxListeners } from 'node:events';
import type { EncodedValue, RunningCall, ServedCall } from '@rserpool/core';
import { ErrorCode } from '../rserpool-error.ts';
import { CallError } from './call-error.ts';
import type { Call } from './call-types.ts';
import { itemQueue } from './item-reader.ts';
import type { ItemQueue } from './item-reader.ts';
import { digest } from './state-keys.ts';

/** The {@link Call} that a handler gets. It does not say `implements`, since applications add members to that interface. */
export class HandlerCall implements RunningCall {
  readonly pool: string;
  context: unknown;
  readonly #served: ServedCall;
  #withdrawal: AbortController | undefined;
  #isWithdrawn = false;
  #onRoom: (() => void) | undefined;
  #hasReadReceived = false;
  #parts: ItemQueue | undefined;
  /** How often this run has made each call to another service. */
  #inner: Map<string, number> | undefined;
  /** Those calls, except the ones that are known not to be done. */
  #innerCalls = 0;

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
    return Math.floor(Date.now() + this.#served.leftMs);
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

  get hasReadReceived(): boolean {
    return this.#hasReadReceived;
  }

  get signal(): AbortSignal {
    if (this.#withdrawal === undefined) {
      this.#withdrawal = new AbortController(); // most handlers need none
      setMaxListeners(Infinity, this.#withdrawal.signal); // one for each call that has this one as its parent
    }
    if (this.#isWithdrawn) this.#withdrawal.abort();
    return this.#withdrawal.signal;
  }

  get leftMs(): number {
    return Math.max(0, Math.ceil(this.#served.leftMs));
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

  /** The same in each run, in whichever order it makes different calls. */
  keyOfInner(pool: string, method: string, input: EncodedValue): string {
    const name = JSON.stringify([pool, method, digest(input ?? '')]);
    const count = (this.#inner?.get(name) ?? 0) + 1;
    (this.#inner ??= new Map()).set(name, count);
    return `${this.key}/${count}`;
  }

  countInner(calls: number): void {
    this.#innerCalls += calls;
  }

  /** The handler is about to run. @returns its input, with the upload if there is one */
  beginRun(input: unknown): unknown {
    const { upload } = this.#served;
    this.#inner = undefined;
    this.#hasReadReceived = false;
    if (upload === undefined) return input;
    if (this.#parts !== undefined)
      throw new CallError('upload-lost', `${this.method}: an upload that has been read cannot be read again`);
    return upload === '' ? this.#readParts() : { ...(input as object), [upload]: this.#readParts() };
  }

  async sendAll(items: AsyncIterable<unknown>, isPaced: boolean): Promise<void> {
    const served = this.#served;
    if (!served.beginStream(isPaced)) {
      await items[Symbol.asyncIterator]().return?.();
      return;
    }
    for await (const item of items) {
      if (this.#hasReadReceived) served.continues();
      if (!served.item(item)) await this.#room();
      if (this.#isWithdrawn) break; // ends the generator too
    }
    if (this.#hasReadReceived) served.continues();
  }

  onWithdrawn(): void {
    this.#isWithdrawn = true;
    this.#withdrawal?.abort();
    this.#parts?.end(this.#cutOff());
    this.onRoom();
  }

  onRoom(): void {
    this.#onRoom?.();
  }

  onPart({ done, value }: IteratorResult<unknown, unknown>): void {
    if (done === true) this.#parts?.end();
    else this.#parts?.push({ value });
  }

  async #room(): Promise<void> {
    if (!this.#isWithdrawn) await new Promise<void>((resolve) => (this.#onRoom = resolve));
  }

  async *#readParts(): AsyncGenerator {
    if (this.#isWithdrawn) throw this.#cutOff();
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
