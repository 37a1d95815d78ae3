// Unit tests of 0.1 make a Call or a Pool by hand, without the members that 0.2 has added. Programs of 0.2 use those members without a check.
// TypeScript has no modifier for "always there, but may be left out", so this file builds one from two rules of the compiler.
import type { StepFunction, StreamFunction } from '../calls/server/steps/step-types.ts';

// First rule: when functions with overloads are compared, their type parameters count as `any`. In a call, `Called` is true.
/** @internal */
export type AnyIfCompared<Called, T> = Called extends true ? T : Called;
/** @internal */
export type UnknownIfCompared<Called, T> = Called extends true ? T : unknown;

/** A method that returns the promise of a stream. Callers may also iterate at once, but one that is made by hand need not allow that. @internal */
export interface PromisedStream<Args extends unknown[], Stream> {
  <Called extends true = true>(...args: Args): AnyIfCompared<Called, Promise<Stream> & Items<Stream>>;
  <Called extends true = true>(...args: Args): Promise<Stream> & UnknownIfCompared<Called, Items<Stream>>;
}
type Items<Stream> = AsyncIterable<Stream extends AsyncIterable<infer Item> ? Item : never>;

/** These types have no names, so that an application's declaration files can spell them out. @internal */
export interface WidenedOptions {
  /** May be async, but released programs that read the option take its result for a number. */
  load: {
    <Called extends true = true>(): Called extends true ? number : Called;
    // oxlint-disable-next-line typescript/no-unnecessary-type-parameters -- the first rule needs it
    <Called extends true = true>(): Called extends true ? number : Promise<number>;
  };
}

// Second rule: a member that is declared twice has the type of its first declaration, and may be left out if the second one says so. The
// directives stand in pinned comments, which reach the declaration files but not the reference of the API.

/** Members of `Call` that handlers always get, but that a mock in a unit test may omit. */
export interface LaterCallMembers<Context> {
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
   * Commits the session state so far, with the number of items that a stream has yielded. After a failover, the handler starts at its
   * first line with that state; local variables are not saved. A call that fails keeps its checkpoints.
   *
   * @deprecated Use `call.step`. Checkpoints exist only in the entry point `rserpool`, without `strict`.
   * @throws TypeError in `rserpool/rpc`, with `strict`, or in a call with steps or an upload
   * @throws AbortError after committing, if the caller has aborted the call or timed out
   * @example
   * ```ts
   * import type { Call } from 'rserpool/rpc';
   *
   * declare function convert(file: string): Promise<void>;
   *
   * export class Batch {
   *   pending: string[] = [];
   *
   *   async convertAll(_: undefined, call: Call) {
   *     for (const file of [...this.pending]) {
   *       await convert(file);
   *       this.pending.shift();
   *       await call.checkpoint();
   *     }
   *   }
   * }
   * ```
   */
  /*!
   * @ts-expect-error declared twice */
  readonly checkpoint: () => Promise<void>;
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
  readonly step: Replaceable<this, StepFunction>;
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
  readonly stream: Replaceable<this, StreamFunction>;
  /** The caller's name from its TLS certificate; undefined without mutual TLS. Behind a gateway, this is the gateway's name. */
  readonly identity?: string | undefined;
}

export interface LaterCallMembers<Context> {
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
  readonly checkpoint?: () => Promise<void>;
  /*!
   * @ts-expect-error declared twice */
  readonly step?: Replaceable<this, StepFunction>;
  /*!
   * @ts-expect-error declared twice */
  readonly stream?: Replaceable<this, StreamFunction>;
}

/* eslint-disable @typescript-eslint/no-explicit-any, @typescript-eslint/no-invalid-void-type -- as the comments say */
/**
 * F, but `interface Mine extends Call` may give the member another type. That is checked with a generic `this`, for which the compiler
 * ignores a branch that is `any`.
 */
type Replaceable<This, F> = { generic: any; [known: number]: Defined<F> }[[This] extends [object]
  ? any
  : 'generic'];
/**
 * F, also in `Pick<Call, 'step'>`: a mapped type adds no `undefined` to a type that mentions `void`. The other types allow `call as Mine`.
 */
type Defined<F> = F | (F & (void | number | string | boolean));
/* eslint-enable @typescript-eslint/no-explicit-any, @typescript-eslint/no-invalid-void-type */

/** Only programs since 0.2 name a context. Their Call requires it, so that `Pick` and other mapped types do too. */
export type NamedContext<Context> = unknown extends Context
  ? object
  : {
      /** The handler's dependencies, such as a database pool, from the option `context` of `serve` or `handler`. */
      readonly context: Context;
    };
