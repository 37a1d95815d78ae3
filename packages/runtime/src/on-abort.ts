import { addAbortListener } from 'node:events';

interface Subscription {
  readonly callbacks: Set<() => void>;
  readonly listener: Disposable;
}

const subscriptions = new WeakMap<AbortSignal, Subscription>();

/**
 * Calls `callback` when the signal is aborted, or at once if it already is. All callbacks of a signal share one listener, so a thousand
 * sessions cause no warning about a leak.
 * @returns a function that unsubscribes
 * @internal
 */
export function onAbort(signal: AbortSignal | undefined, callback: () => void): () => void {
  if (signal?.aborted === true) callback();
  if (signal === undefined || signal.aborted) return () => undefined;
  const { callbacks, listener } = subscriptions.get(signal) ?? subscribe(signal);
  callbacks.add(callback);
  return () => {
    if (!callbacks.delete(callback) || callbacks.size > 0) return;
    listener[Symbol.dispose]();
    subscriptions.delete(signal);
  };
}

function subscribe(signal: AbortSignal): Subscription {
  const callbacks = new Set<() => void>();
  // Unlike with `addEventListener`, another listener's `stopImmediatePropagation()` cannot hide the abort.
  const listener = addAbortListener(signal, () => {
    for (const callback of callbacks) callback();
  });
  subscriptions.set(signal, { callbacks, listener });
  return { callbacks, listener };
}
