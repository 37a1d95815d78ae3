// The members of `Call` that a handler uses without a check, but that a mock may leave out. TypeScript has no modifier for that, so each is
// declared twice: a member has the type of its first declaration, and may be left out if the second one says so. The directives stand in
// pinned comments, which reach the declaration files but not the reference of the API.
import type { StepFunction, StreamFunction } from '../steps/step-types.ts';

/** Members of `Call` that handlers always get, but that a mock in a unit test may omit. */
export interface OmittableCallMembers<Context> {
  /**
   * The handler's dependencies, such as a database pool, from the option `context` of `serve` or `handler`. They are not session state.
   * @example
   * ```ts
   * import { serve, type Call } from 'rserpool/rpc';
   *
   * declare const db: { priceOf(sku: string): Promise<number> };
   *
   * const prices = {
   *   quote: (sku: string, call: Call<{ db: typeof db }>) => call.context.db.priceOf(sku),
   * };
   * await serve('prices', prices, { methods: ['quote'], context: { db } });
   * ```
   */
  /*!
   * @ts-expect-error declared twice */
  readonly context: Context;
  /** The time at which the call times out, in milliseconds since the epoch, like `Date.now()`. Infinity if there is no fixed deadline. */
  /*!
   * @ts-expect-error declared twice */
  readonly deadline: number;
  /**
   * The number of items of this stream that the caller received before a failover; 0 in the first run. A handler that reads this before
   * its first item must skip that many items. Other handlers must yield the same items again, and the reader gets each only once.
   *
   * Use it for long streams without side effects or state changes. Otherwise use `call.stream`, or `liveStream` for a subscription.
   * @throws TypeError if the call has already started a step
   * @example
   * ```ts
   * import type { Call } from 'rserpool/rpc';
   *
   * export const numbers = {
   *   async *count(limit: number, call: Call) {
   *     for (let next = call.received; next < limit; next++) yield next;
   *   },
   * };
   * ```
   */
  /*!
   * @ts-expect-error declared twice */
  readonly received: number;
  /**
   * Runs a function as a durable step, and records its result in the call's journal, which the caller holds. After a failover, the
   * handler is replayed from its first line, and recorded steps return their results without running again.
   *
   * **A step can run twice**, even at the same time, because its server may fail before the result is recorded (at-least-once
   * execution). So pass its idempotency `key` to the service that it calls, or `{ parent: step }` to another pool.
   *
   * - The handler must be deterministic outside of steps. Put side effects, I/O, time and random numbers into steps.
   * - A step's name must be unique within the call, and stay the same across deploys.
   * - A step must not change fields or variables, or start another step, because a replay skips its function.
   * - Return plain data, without instances of classes. The handler gets a copy of the result.
   * - A call with steps cannot use an upload or `received`, and needs a session, a `key` or a `parent`.
   * - No step starts without a connected caller. Hand work that must finish to a job queue.
   *
   * If the function throws anything but your own `CallError`, and no `retries` are left, the caller gets the code `unfinished` and can
   * resume the call by repeating it. This run of the handler is discarded: it starts no further step, not even in a `catch`.
   * @throws CallError that your code threw in the step. It is recorded and final, so a `catch` can run a compensation step.
   * @throws AbortError if the run is discarded, so `catch` and `finally` blocks run. Keep their side effects in steps too.
   * @throws TypeError if it is called from a hook, or after the handler has ended
   * @example
   * ```ts
   * import { CallError, type Call } from 'rserpool/rpc';
   *
   * declare function charge(cents: number, idempotencyKey: string): Promise<{ id: string; isDeclined: boolean }>;
   *
   * export class Order {
   *   paymentIds: string[] = [];
   *
   *   async pay(cents: number, call: Call) {
   *     const paymentId = await call.step('charge', async ({ key }) => {
   *       const payment = await charge(cents, key);
   *       if (payment.isDeclined) throw new CallError('declined', 'The card was declined.');
   *       return payment.id;
   *     });
   *     this.paymentIds.push(paymentId); // state changes belong outside of the step
   *   }
   * }
   * ```
   */
  /*!
   * @ts-expect-error declared twice */
  readonly step: Defined<StepFunction>;
  /**
   * Runs a step that yields many values, called parts, and records each in the call's journal. The rules of `call.step` apply.
   *
   * **The source can run twice.** After a failover, the handler gets the recorded parts first, and a source that had not ended starts
   * again. It must either read `parts` and resume after them, or yield the same parts again.
   * @throws the same errors as `call.step`
   * @example
   * ```ts
   * import type { Call } from 'rserpool/rpc';
   *
   * declare function generate(question: string, answerSoFar: string): AsyncIterable<string>;
   *
   * export const assistant = {
   *   async *ask(question: string, call: Call) {
   *     yield* call.stream('answer', ({ parts }) => generate(question, parts.join('')));
   *   },
   * };
   * ```
   */
  /*!
   * @ts-expect-error declared twice */
  readonly stream: Defined<StreamFunction>;
  /** The caller's name from its TLS certificate; undefined without mutual TLS. Behind a gateway, this is the gateway's name. */
  readonly identity?: string | undefined;
}

export interface OmittableCallMembers<Context> {
  /*!
   * @ts-expect-error declared twice */
  readonly context?: Context;
  /*!
   * @ts-expect-error declared twice */
  readonly deadline?: number;
  /*!
   * @ts-expect-error declared twice */
  readonly received?: number;
  /*!
   * @ts-expect-error declared twice */
  readonly step?: Defined<StepFunction>;
  /*!
   * @ts-expect-error declared twice */
  readonly stream?: Defined<StreamFunction>;
}

/** F, also in `Pick<Call, 'step'>`: a mapped type adds no `undefined` to a type that mentions `void`. The other types allow `call as Mine`. */
// eslint-disable-next-line @typescript-eslint/no-invalid-void-type -- as the comment says
type Defined<F> = F | (F & (void | number | string | boolean));

/** A Call with a typed context requires it, so that `Pick` and other mapped types do too. */
export type NamedContext<Context> = unknown extends Context
  ? object
  : {
      /** The handler's dependencies, such as a database pool, from the option `context` of `serve` or `handler`. */
      readonly context: Context;
    };
