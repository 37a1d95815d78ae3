// Servers leave their pools when the process is told to end. Whether it then ends is up to the application, if that listens too.
import { constants } from 'node:os';
import type { PoolElement } from '@rserpool/pool';
import { nextTurn } from '@rserpool/transport';
import { isPolite } from '../../compatibility/source-text.ts';

/** A server, or one that still waits for its pool. */
type Leaver = Pick<PoolElement, 'signal' | 'drain'>;

/** By signal: who leaves, and how long that may take. */
const watched = new Map<NodeJS.Signals, Map<Leaver, number>>();
const draining = new Set<NodeJS.Signals>();
/** Signals that came while the application did not listen. Each ends the process after the drain. */
const fatal = new Set<NodeJS.Signals>();
/** Signals that count for nothing while servers drain. */
const heededOnce = new Set<NodeJS.Signals>();

export function drainOn(
  signal: NodeJS.Signals,
  element: Leaver,
  timeoutMs: number,
  heedsSecond = true,
): void {
  if (!heedsSecond) heededOnce.add(signal);
  const elements = watched.get(signal) ?? new Map<Leaver, number>();
  // In front of the others, since Node removes a `once` listener before it calls it.
  if (!watched.has(signal)) process.prependListener(signal, onSignal);
  watched.set(signal, elements.set(element, timeoutMs));
  const forget = (): void => {
    elements.delete(element);
    if (elements.size === 0 && !draining.has(signal)) unwatch(signal);
  };
  element.signal.addEventListener('abort', forget, { once: true });
}

/**
 * It stays a listener while servers drain, so that the process ends neither by a polite listener, nor by an application that cleans up and
 * sends the signal again, as NestJS does. Its own code reads the listeners, so other copies of this package find it polite.
 */
function onSignal(signal: NodeJS.Signals = 'SIGTERM'): void {
  if (draining.has(signal) && heededOnce.has(signal)) return;
  if (process.listeners(signal).every(isPolite)) fatal.add(signal);
  if (!draining.has(signal)) void drainAll(signal);
}

async function drainAll(signal: NodeJS.Signals): Promise<void> {
  draining.add(signal);
  const elements = [...(watched.get(signal) ?? [])];
  await Promise.allSettled(elements.map(([element, timeoutMs]) => element.drain(timeoutMs)));
  // An application that no longer listens may just have sent the signal again. Node drops it unless we listen for one whole turn more.
  if (!fatal.has(signal) && process.listeners(signal).every(isPolite)) await nextTurn().then(nextTurn);
  draining.delete(signal);
  const endsProcess = fatal.delete(signal);
  if (endsProcess || watched.get(signal)?.size === 0) unwatch(signal);
  if (endsProcess) raise(signal);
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
  heededOnce.delete(signal);
  process.off(signal, onSignal);
}
