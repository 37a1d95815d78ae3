import type { LaterCallMembers, NamedContext } from '../compatibility/hand-made-types.ts';

/* eslint-disable @typescript-eslint/ban-ts-comment -- a program that declares its own `identity` causes further errors */
/**
 * What a handler may want to know of its call. Declare what your {@link ServerHook} adds: `declare module 'rserpool' { interface Call { … } }`.
 */
/*!
 * @ts-ignore A base may be a type parameter, and what an application declares replaces an inherited member. */
export interface Call<Context = unknown, Named extends object = NamedContext<Context>>
  extends Named, LaterCallMembers<Context> {
  /* eslint-enable @typescript-eslint/ban-ts-comment */
  /** The pool's name. */
  readonly pool: string;
  /** The method's name. */
  readonly method: string;
  /** Fires when nobody waits for the call any more: it timed out, was aborted, or its caller is gone. */
  readonly signal: AbortSignal;
  /**
   * Stays the same if the call runs again at another server. Give it to whatever must happen once only outside of the state, such as a
   * payment. Another input has another key.
   */
  readonly key: string;
  /** More than 1: another server got this call before, and may have run it. */
  readonly attempt: number;
  /** What the caller's {@link ClientHook} has added, such as a token. */
  readonly meta: Readonly<Record<string, string>>;
}

/** Options of a call. */
export interface CallOptions {
  /** The caller gets an error after this time. Default 10,000; for a stream, none; for an upload, since its last part. */
  readonly timeoutMs?: number | undefined;
  /** Takes the call back. */
  readonly signal?: AbortSignal | undefined;
  /** In a handler: its own call. This one then has the same key in each run of the handler, and its deadline and cancellation. */
  readonly parent?: Call | undefined;
  /** An idempotency key. Calls with the same key, pool, method and input have the same `call.key`. */
  readonly key?: string | undefined;
  /** Texts that the handler gets as `call.meta`. */
  readonly meta?: Readonly<Record<string, string>> | undefined;
}

/** The methods of an object or of a class's instances, as callers see them. */
export type Methods<H> = {
  readonly [K in keyof H as H[K] extends AnyFunction ? K : never]: CallerMethod<H[K]>;
};

type AnyFunction = (...args: never) => unknown;
type CallerMethod<F> = F extends (...args: infer A) => infer R
  ? A extends []
    ? (input?: undefined, options?: CallOptions) => Answer<R>
    : undefined extends A[0]
      ? (input?: A[0], options?: CallOptions) => Answer<R>
      : (input: A[0], options?: CallOptions) => Answer<R>
  : never;
type Answer<R> = R extends AsyncIterable<infer T> ? AsyncIterable<T> : Promise<Awaited<R>>;

type Served<H> = H extends new () => infer S ? S : H;

/** What the handlers expect as `call.context`, all of them together. */
export type ContextOf<H> = {
  [K in keyof Served<H>]-?: (
    context: Served<H>[K] extends (input: never, call: infer C) => unknown ? ContextIn<C> : unknown,
  ) => void;
}[keyof Served<H>] extends (context: infer All) => void
  ? All
  : unknown;
type ContextIn<C> = 'context' extends keyof NonNullable<C> ? NonNullable<C>['context'] : unknown;

/** Replaces the type of each method or field that cannot travel by a text that says so. */
export type Checked<H> = H extends new () => infer S ? new () => CheckedMembers<S> : CheckedMembers<H>;
type CheckedMembers<H> = {
  [K in keyof H]: K extends Inherited<H>
    ? H[K]
    : H[K] extends (...args: infer A) => infer R
      ? [A[0], Item<R>] extends [Input<A[0]>, Value<Item<R>>]
        ? H[K]
        : `'${K & string}' takes or returns what cannot be serialised`
      : H[K] extends Data<H[K]>
        ? H[K]
        : `'${K & string}' cannot be kept: give dependencies to the option 'context'`;
};
type Inherited<H> = H extends NodeJS.EventEmitter
  ? keyof NodeJS.EventEmitter
  : H extends EventTarget
    ? keyof EventTarget
    : never;
type Item<R> = Awaited<R extends AsyncIterable<infer T> ? T : R>;
/** An input may stream, or have a property that does. */
type Input<T> =
  Part<T> | (T extends AnyFunction ? never : T extends object ? { [K in keyof T]: Part<T[K]> } : never);
type Part<T> = T extends AsyncIterable<infer P> ? AsyncIterable<Data<P>> : Value<T>;
type Value<T> = T extends Nothing ? T : Data<T>;
type Nothing = ReturnType<() => void>;
/** T if it can travel. Interfaces have no index signature, so a plain `extends` would refuse them. */
type Data<T> = T extends
  null | undefined | boolean | number | string | bigint | Date | Uint8Array | ArrayBuffer
  ? T
  : T extends ReadonlyMap<infer K, infer V>
    ? ReadonlyMap<Data<K>, Data<V>>
    : T extends ReadonlySet<infer V>
      ? ReadonlySet<Data<V>>
      : T extends AnyFunction | symbol
        ? never
        : T extends object
          ? { [K in keyof T]: Data<T[K]> }
          : unknown extends T
            ? T
            : never;
