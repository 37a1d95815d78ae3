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

/** What a Call has gained since 0.1. Handlers always get these. */
export interface LaterCallMembers<Context> {
  /** The option `context` of `serve`. */
  /*!
   * @ts-expect-error declared twice */
  readonly context: Context;
  /** When the caller gives up, as `Date.now()` counts; may be Infinity. */
  /*!
   * @ts-expect-error declared twice */
  readonly deadline: number;
  /**
   * Items of this stream that the caller has from an earlier run. A handler that reads this before its first item must leave them out. Other
   * handlers must yield them again.
   */
  /*!
   * @ts-expect-error declared twice */
  readonly received: number;
  /** Commits the state so far, with the number of items that a stream has yielded. A later run of the call starts from there. */
  /*!
   * @ts-expect-error declared twice */
  readonly checkpoint: () => Promise<void>;
  /**
   * Runs `act` and records its value, or the CallError that it throws. A later run of the handler gets the record instead. Any other
   * exception leaves the call unfinished. Each step of a call needs a name of its own.
   */
  /*!
   * @ts-expect-error declared twice */
  readonly step: Replaceable<this, StepFunction>;
  /** A step with many values, each of which is recorded. */
  /*!
   * @ts-expect-error declared twice */
  readonly stream: Replaceable<this, StreamFunction>;
  /** The name that the caller has proven by TLS. */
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
export type NamedContext<Context> = unknown extends Context ? object : { readonly context: Context };
