/** What a step's function gets. As `{ parent: step }`, it gives a call to another pool the same key whatever that call sends. */
export interface Step {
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
  readonly parts: readonly Part[];
}

/** The type of `call.step`. */
export type StepFunction = <Value>(name: string, act: (step: Step) => Value) => Promise<Awaited<Value>>;

/** The type of `call.stream`. */
export type StreamFunction = <Part>(
  name: string,
  // eslint-disable-next-line @typescript-eslint/no-explicit-any -- the compiler types `parts` before it has inferred Part
  source: (
    step: StreamStep<any>,
  ) => AsyncIterable<Part> | Iterable<Part> | PromiseLike<AsyncIterable<Part> | Iterable<Part>>,
) => AsyncIterableIterator<Part>;
