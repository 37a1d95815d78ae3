/**
 * The ambient state that application code expects, such as the stores of Node's `AsyncLocalStorage`. An engine may start one user's work
 * while it handles an event of another user, so it keeps a context with each piece of work that waits.
 */
export interface ExecutionContext {
  /** Runs `work` synchronously in this context. */
  run<Result>(work: () => Result): Result;
}

/** Runs `work` directly if there is no context, as in simulations. */
export function runInContext<Result>(context: ExecutionContext | undefined, work: () => Result): Result {
  return context === undefined ? work() : context.run(work);
}
