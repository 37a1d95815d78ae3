import { AsyncResource } from 'node:async_hooks';

const resourceType = 'RSERPOOL';

/**
 * An immutable snapshot of all `AsyncLocalStorage` stores.
 *
 * Engines share their sockets, timers and queues between users, so they run in the context of whatever woke them last. Every callback from
 * an engine into application code must therefore restore the snapshot that belongs to it. `AsyncLocalStorage.snapshot()` is slower in
 * Node, and is not immutable under `--no-async-context-frame`.
 * @internal
 */
export class AsyncContext {
  /** The context in which this module was loaded, for timers and sockets that belong to no request. Node offers no empty context. */
  static readonly root = AsyncContext.capture();

  readonly #resource = new AsyncResource(resourceType);

  static capture(): AsyncContext {
    return new AsyncContext();
  }

  /**
   * Runs `work` in a copy of this context. Under `--no-async-context-frame`, `enterWith` writes to the current resource, so without the
   * copy, one user's store would reach all later runs.
   */
  run<Result>(work: () => Result): Result {
    return this.#resource.runInAsyncScope(newResource).runInAsyncScope(work);
  }
}

function newResource(): AsyncResource {
  return new AsyncResource(resourceType);
}
