// Stands in for `real-time.ts` of @rserpool/runtime when Vitest loads the sources, so that our own tests can fake the library's time.
// The build has the real module, which test/interop/runtimes checks.
import { performance as realPerformance } from 'node:perf_hooks';

type TimerName = `${'set' | 'clear'}${'Timeout' | 'Interval' | 'Immediate'}`;

function present(name: TimerName): (...args: unknown[]) => unknown {
  return (...args) => Reflect.apply(globalThis[name], undefined, args) as unknown;
}

export { default as realProcess, nextTick } from 'node:process';
export { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
export const { queueMicrotask } = globalThis;
export const performance = {
  now: (): number => globalThis.performance.now(),
  nodeTiming: realPerformance.nodeTiming,
};
export const setTimeout = present('setTimeout');
export const clearTimeout = present('clearTimeout');
export const setInterval = present('setInterval');
export const clearInterval = present('clearInterval');
export const setImmediate = present('setImmediate');
export const clearImmediate = present('clearImmediate');
