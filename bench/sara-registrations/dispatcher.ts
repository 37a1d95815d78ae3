// One dispatcher of the pair, with the options in its argument. It says what it has, and how long it held its event loop since it was last asked.
import { openSync, readSync } from 'node:fs';
import { PerformanceObserver } from 'node:perf_hooks';
import { SaraDispatcher } from '@rserpool/sara';
import type { SaraDispatcherOptions } from '@rserpool/sara';

export interface DispatcherReport {
  readonly isActive: boolean;
  readonly isStandbyReady: boolean;
  /** How often it has begun to serve. */
  readonly takeovers: number;
  readonly servers: number;
  readonly registrations: number;
  readonly calls: number;
  readonly load: number;
  readonly heapMiB: number;
  /** CPU time of the main thread between two turns, which other processes do not lengthen. */
  readonly turnCpuMs: number;
  /** Longest stop by the garbage collector. */
  readonly collectorMs: number;
}

const dispatcher = new SaraDispatcher(JSON.parse(process.argv[2] ?? '') as SaraDispatcherOptions); // written by run.ts
let takeovers = 0;
dispatcher.on('active', () => takeovers++);
await dispatcher.start();

const schedstat = openSync('/proc/thread-self/schedstat', 'r');
const text = Buffer.alloc(64);
/** Linux brings it up to date at each tick of its scheduler, every 1 to 4 ms. */
function threadCpuMs(): number {
  return Number.parseInt(text.toString('latin1', 0, readSync(schedstat, text, 0, text.length, 0))) / 1e6;
}

let turnCpuMs = 0;
let collectorMs = 0;
let beforeMs = threadCpuMs();
setInterval(() => {
  const nowMs = threadCpuMs();
  turnCpuMs = Math.max(turnCpuMs, nowMs - beforeMs);
  beforeMs = nowMs;
}, 2);
new PerformanceObserver((list) => {
  for (const { duration } of list.getEntries()) collectorMs = Math.max(collectorMs, duration);
}).observe({ entryTypes: ['gc'] });

process.on('message', (order) => {
  // Makes V8 begin a full collection in its usual way, in steps. gc() would do it all at once.
  if (order === 'collect') Buffer.allocUnsafeSlow(2 ** 29);
  const { role, isStandbyReady, servers, registrations, load } = dispatcher.status;
  const counts = { takeovers, servers: servers.length, registrations, calls: dispatcher.calls.length };
  const costs = { load, heapMiB: process.memoryUsage().heapUsed / 2 ** 20, turnCpuMs, collectorMs };
  process.send?.({
    isActive: role === 'active',
    isStandbyReady,
    ...counts,
    ...costs,
  } satisfies DispatcherReport);
  if (order === 'reset') turnCpuMs = collectorMs = 0;
});
process.on('disconnect', () => process.exit());
process.send?.('ready');
