// Loaded into every process of the trial. It reports the memory on SIGUSR2, and times without a processor.
import { readdirSync } from 'node:fs';
import { isMainThread } from 'node:worker_threads';
import { nowMs, report } from '../events.ts';

const tickMs = 250;
/** Below this, no timeout of the product is in danger: the shortest is 5 s, with a sign of life after each third. */
const starvedMs = 2_000;

function cpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1_000;
}

if (isMainThread) {
  const runner = process.ppid;
  let last = { atMs: nowMs(), cpuMs: cpuMs() };
  setInterval(() => {
    if (process.ppid !== runner) process.exit(1);
    const now = { atMs: nowMs(), cpuMs: cpuMs() };
    // Time that the process has spent computing is its own fault.
    if (now.atMs - last.atMs - (now.cpuMs - last.cpuMs) > starvedMs)
      report({ event: 'starved', sinceMs: last.atMs });
    last = now;
  }, tickMs).unref();

  process.on('SIGUSR2', () => {
    globalThis.gc?.();
    globalThis.gc?.(); // the second run collects objects that finalizers released after the first
    const { heapUsed: heapBytes, arrayBuffers: bufferBytes, rss: residentBytes } = process.memoryUsage();
    const descriptors = readdirSync('/proc/self/fd').length;
    report({ event: 'memory', memory: { heapBytes, bufferBytes, residentBytes, descriptors } });
  });
}
