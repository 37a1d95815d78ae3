// Servers leave their pools when the process is told to end. Whether it then ends is up to the application, if that listens too.
import { constants } from 'node:os';
import type { PoolElement } from '../pool-element.ts';
import { sourceOf } from './served-methods.ts';

/** By signal: who leaves, and how long that may take. */
const watched = new Map<NodeJS.Signals, Map<PoolElement, number>>();
const draining = new Set<NodeJS.Signals>();

export function drainOn(signal: NodeJS.Signals, element: PoolElement, timeoutMs: number): void {
  const elements = watched.get(signal) ?? new Map<PoolElement, number>();
  // In front of the others, since Node removes a `once` listener before it calls it.
  if (!watched.has(signal)) process.prependListener(signal, onSignal);
  watched.set(signal, elements.set(element, timeoutMs));
  const forget = (): void => {
    elements.delete(element);
    if (elements.size === 0 && !draining.has(signal)) unwatch(signal);
  };
  element.signal.addEventListener('abort', forget, { once: true });
}

/** It stays a listener while servers drain, so that polite ones do not end the process. */
function onSignal(signal: NodeJS.Signals = 'SIGTERM'): void {
  if (draining.has(signal)) return;
  const endsProcess = process.listeners(signal).every(isPolite);
  draining.add(signal);
  const drained = [...(watched.get(signal) ?? [])].map(([element, timeoutMs]) => element.drain(timeoutMs));
  void Promise.allSettled(drained).then(() => {
    draining.delete(signal);
    if (endsProcess || watched.get(signal)?.size === 0) unwatch(signal);
    if (endsProcess) raise(signal);
  });
}

/** Libraries such as signal-exit count the listeners, and end the process only if they are alone. So does this one. */
function isPolite(listener: unknown): boolean {
  return /\.(?:listenerCount|listeners)\(/.test(sourceOf(listener));
}

function raise(signal: NodeJS.Signals): void {
  if (process.listenerCount(signal) > 0) {
    process.emit(signal, signal);
    return;
  }
  process.kill(process.pid, signal);
  process.exit(128 + constants.signals[signal]); // the first process of a container ignores signals that it does not handle
}

function unwatch(signal: NodeJS.Signals): void {
  watched.delete(signal);
  process.off(signal, onSignal);
}
