// Taken once, and not from the globals: the fake timers of an application's test would drop work that all sockets of the process wait for.
import timers from 'node:timers';
import promises from 'node:timers/promises';
import { runInThisContext } from 'node:vm';

/** Jest runs a test in a context of its own, whose globals can be fakes before any import. */
const outer = 'JEST_WORKER_ID' in process.env ? (runInThisContext('this') as typeof globalThis) : globalThis;

export { performance } from 'node:perf_hooks';
export const { setTimeout, clearTimeout, setInterval, clearInterval, setImmediate, clearImmediate } = timers;
export const { setTimeout: sleep, setImmediate: nextTurn } = promises;
export const { queueMicrotask } = outer;
export const nextTick = outer.process.nextTick.bind(outer.process);
/** Under Jest, the global `process` is a copy that gets no events. */
export const realProcess: NodeJS.Process = outer.process;
