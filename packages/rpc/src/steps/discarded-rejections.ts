// Keeps a discarded run from ending the process. Its steps reject, and so does every promise that the handler has derived from them. If the
// handler has not awaited one of those yet, it never will, and we cannot reach that promise to mark it as handled. Likewise, the
// placeholder of a step's result discards its run by throwing, and may do so in a promise that nothing awaits.
//
// Uncaught exceptions must pass. One that interrupts a driver's parser corrupts its connection, and other callers would get wrong replies.
//
// A listener for 'unhandledRejection' would not do: it would disable Node's default for all other rejections, and the application's own
// listener would still exit. So `process.emit` is wrapped, from the first discarded run on, and passes on everything else.
import { AsyncLocalStorage } from 'node:async_hooks';
import { types } from 'node:util';
import { nextTick, realProcess } from '@rserpool/runtime';

type Emit = (event: string | symbol, ...args: unknown[]) => boolean;

export interface RunScope {
  /** @returns true if the run is discarded, and has taken responsibility for this rejection of one of its promises */
  absorb(reason: unknown): boolean;
}

/** The run that the current code belongs to. */
export const runScope = new AsyncLocalStorage<RunScope>();

/** These runtimes do not emit the event unless it has a listener. */
const needsListener = 'Bun' in globalThis || 'Deno' in globalThis;
const maxCauseDepth = 10;
const discardErrors = new WeakSet<object>();
const absorbedPromises = new WeakSet<object>();
let filteringEmit: Emit | undefined;

/** Creates the error with which the steps of a discarded run reject. */
export function newDiscardError(): Error {
  return asDiscardError(
    new DOMException('This run of the handler was discarded, and starts no more steps.', 'AbortError'),
  );
}

/** Marks an error that only stops the code of a run. As an unhandled rejection, it does not end the process. */
export function asDiscardError(error: Error): Error {
  discardErrors.add(error);
  installFilter();
  return error;
}

export function isCausedByDiscard(reason: unknown, depth = 0): boolean {
  if (typeof reason !== 'object' || reason === null || depth > maxCauseDepth) return false;
  if (types.isProxy(reason)) return false; // the placeholder of an unserialisable result throws when it is read
  try {
    return discardErrors.has(reason) || isCausedByDiscard(Reflect.get(reason, 'cause'), depth + 1);
  } catch {
    return false; // a getter has thrown
  }
}

function installFilter(): void {
  const emitter = realProcess as { emit: Emit };
  // Libraries such as signal-exit replace `emit` too, and later restore an older one.
  if (emitter.emit === filteringEmit) return;
  if (filteringEmit === undefined && needsListener) realProcess.on('unhandledRejection', rethrowOthers);
  const emit = emitter.emit.bind(emitter);
  filteringEmit = (event, ...args) => absorbs(event, args) || emit(event, ...args);
  emitter.emit = filteringEmit;
}

/** Keeps the runtime's default for the application's own rejections. */
function rethrowOthers(reason: unknown, promise: unknown): void {
  if (absorbs('unhandledRejection', [reason, promise]) || realProcess.listenerCount('unhandledRejection') > 1)
    return;
  nextTick(() => {
    throw reason;
  });
}

function absorbs(event: string | symbol, [first, second]: readonly unknown[]): boolean {
  if (event === 'rejectionHandled') return absorbedPromises.has(first as object);
  // With --unhandled-rejections=strict, a rejection is first raised as an exception.
  const isRaised = event === 'uncaughtException' && second === 'unhandledRejection';
  if (event !== 'unhandledRejection' && !isRaised) return false;
  // Node emits the event in the async context of the promise.
  if (!isCausedByDiscard(first) && runScope.getStore()?.absorb(first) !== true) return false;
  if (typeof second === 'object' && second !== null) absorbedPromises.add(second);
  return true;
}
