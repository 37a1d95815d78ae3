// Servers leave their pools when the process is told to end, and then decide together whether it ends.
import { constants } from 'node:os';
import type { Log, PoolElement } from '@rserpool/pool';
import { nextTurn } from '@rserpool/runtime';

/** A server, or one that still waits for its pool. */
type Leaver = Pick<PoolElement, 'signal' | 'drain'>;

/**
 * What follows a drain. If the servers of a process differ, the earliest in this list holds.
 *
 * - `stay` and `exit` are what the program has stated.
 * - `exit-if-no-listener` is Node's own rule: a signal ends the process unless the application listens for it.
 */
const afterDrains = ['stay', 'exit', 'exit-if-no-listener'] as const;
export type AfterDrain = (typeof afterDrains)[number];

export interface Shutdown {
  /** How long the drain may take. */
  readonly timeoutMs: number;
  readonly afterDrain: AfterDrain;
  readonly log: Log;
}

/** Marks the listener of each copy of this package. */
const drainListener = Symbol.for('rserpool.drainListener');

/** By signal: who leaves, and how. */
const watched = new Map<NodeJS.Signals, Map<Leaver, Shutdown>>();
/** The signals for which servers are draining, and what follows. */
const draining = new Map<NodeJS.Signals, AfterDrain>();
/** Signals that end the process after the drain. */
const fatal = new Set<NodeJS.Signals>();

export function drainOn(signal: NodeJS.Signals, element: Leaver, shutdown: Shutdown): void {
  const elements = watched.get(signal) ?? new Map<Leaver, Shutdown>();
  // In front of the others, since Node removes a `once` listener before it calls it.
  if (!watched.has(signal))
    process.prependListener(signal, Object.assign(onSignal, { [drainListener]: true }));
  watched.set(signal, elements.set(element, shutdown));
  const forget = (): void => {
    elements.delete(element);
    if (elements.size === 0 && !draining.has(signal)) unwatch(signal);
  };
  element.signal.addEventListener('abort', forget, { once: true });
}

/**
 * It stays a listener while servers drain, so that the process ends neither by a library such as signal-exit, nor by an application that
 * cleans up and sends the signal again, as NestJS does.
 */
function onSignal(signal: NodeJS.Signals = 'SIGTERM'): void {
  const leavers = [...(watched.get(signal) ?? [])];
  const isChosen = (rule: AfterDrain): boolean => leavers.some(([, { afterDrain }]) => afterDrain === rule);
  const afterDrain = draining.get(signal) ?? afterDrains.find(isChosen) ?? 'exit-if-no-listener';
  if (endsProcess(afterDrain, process.listeners(signal))) fatal.add(signal);
  if (!draining.has(signal)) void drainAll(signal, leavers, afterDrain);
}

function endsProcess(afterDrain: AfterDrain, listeners: readonly object[]): boolean {
  switch (afterDrain) {
    case 'stay':
      return false;
    case 'exit':
      return true;
    case 'exit-if-no-listener':
      return listeners.every((listener) => drainListener in listener);
  }
}

async function drainAll(
  signal: NodeJS.Signals,
  leavers: readonly (readonly [Leaver, Shutdown])[],
  afterDrain: AfterDrain,
): Promise<void> {
  draining.set(signal, afterDrain);
  await Promise.allSettled(leavers.map(([element, { timeoutMs }]) => element.drain(timeoutMs)));
  // An application that no longer listens may just have sent the signal again. Node drops it unless we listen for one whole turn more.
  if (!fatal.has(signal) && endsProcess(afterDrain, process.listeners(signal)))
    await nextTurn().then(nextTurn);
  draining.delete(signal);
  const isFatal = fatal.delete(signal);
  if (isFatal || watched.get(signal)?.size === 0) unwatch(signal);
  if (isFatal) raise(signal, afterDrain);
  else if (afterDrain === 'exit-if-no-listener') {
    const text = `The process keeps running, because the application or a library listens for ${signal} too. Set the option 'exitAfterDrain': true to exit, or false if the application does that itself.`;
    leavers[0]?.[1].log('warn', 'drained without exit', { text });
  }
}

function raise(signal: NodeJS.Signals, afterDrain: AfterDrain): void {
  const hasListeners = process.listenerCount(signal) > 0;
  if (hasListeners && afterDrain !== 'exit') {
    process.emit(signal, signal);
    return;
  }
  if (!hasListeners) process.kill(process.pid, signal);
  process.exit(128 + constants.signals[signal]); // the first process of a container ignores signals that it does not handle
}

function unwatch(signal: NodeJS.Signals): void {
  watched.delete(signal);
  process.off(signal, onSignal);
}
