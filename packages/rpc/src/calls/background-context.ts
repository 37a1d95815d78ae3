import { AsyncContext } from '@rserpool/runtime';

/**
 * The async context for the sockets and timers that all calls of a client or a `handler` share.
 *
 * Applications often create those lazily, inside their first request, which must not stay in memory. So the current context is kept only if
 * a callback runs in the background and could read an application-wide store from it.
 */
export function backgroundContext(options: {
  readonly log?: unknown;
  readonly policies?: unknown;
}): AsyncContext {
  const hasBackgroundCallbacks = options.log !== undefined || options.policies !== undefined;
  return hasBackgroundCallbacks ? AsyncContext.capture() : AsyncContext.root;
}
