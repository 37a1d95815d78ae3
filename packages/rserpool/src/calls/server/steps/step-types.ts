import type { Call } from '../../call-types.ts';

type SharedName = 'pool' | 'method' | 'attempt' | 'meta';
/**
 * Released programs read the option `parent` as a Call, so a step has to pass for one. It lacks what an application has declared for its
 * Calls.
 */
type AsParent = Pick<Call, SharedName> & {
  readonly [
    K in keyof Call as object extends Pick<Call, K> ? never : Exclude<K, SharedName | OwnName>
  ]: never;
};
type OwnName = 'name' | 'key' | 'signal' | 'parts';

/** What a step's function gets. As `{ parent: step }`, it gives a call to another pool the same key whatever that call sends. */
export interface Step extends AsParent {
  /** The step's name. */
  readonly name: string;
  /** The idempotency key for what the step does. It depends only on the call and on the step's name. */
  readonly key: string;
  /** Fires when the step's outcome is no longer wanted here. */
  readonly signal: AbortSignal;
}

/** What the source of `call.stream` gets. */
export interface StreamStep<Part = unknown> extends Step {
  /** What earlier runs have recorded. A source that reads this goes on behind these parts. Any other must yield them again. */
  readonly parts: Part[];
}

/** The type of `call.step`. */
export type StepFunction = <Value>(name: string, act: (step: Step) => Value) => Promise<Awaited<Value>>;

/** The type of `call.stream`. */
export type StreamFunction = <Part>(
  name: string,
  source: (
    // eslint-disable-next-line @typescript-eslint/no-explicit-any -- the compiler types `parts` before it has inferred Part
    step: StreamStep<any>,
  ) => AsyncIterable<Part> | Iterable<Part> | PromiseLike<AsyncIterable<Part> | Iterable<Part>>,
) => AsyncIterableIterator<Part>;
