// A server process of main.ts: `node server.mjs REGISTRAR SPEED`. It joins one pool for each policy, with a separate queue.
import { performance } from 'node:perf_hooks';
import process from 'node:process';
import { setTimeout as sleep } from 'node:timers/promises';
import { serve } from 'rserpool/rpc';
import shortestDelay from './shortest-delay.mjs';

const options = { registrars: [process.argv[2]], methods: ['work'], signals: false, timeoutMs: 120_000 };
const speed = Number(process.argv[3]);
process.on('disconnect', () => process.exit());

/** Returns a handler that works on one request at a time. Its work is a timer, so that all servers fit on one machine. */
function newWorker() {
  let busyUntilMs = 0;
  return async (sizeMs) => {
    const nowMs = performance.now();
    busyUntilMs = Math.max(nowMs, busyUntilMs) + sizeMs / speed;
    await sleep(busyUntilMs - nowMs);
  };
}

// The custom policy: `serve` counts the calls, and runs the file's report().
await serve(
  'shortest-delay',
  { work: newWorker() },
  { ...options, policyModule: shortestDelay, capacity: speed },
);

// Least-used, with the simulator's load: 100 requests fill a server of speed 1.
const leastUsed = (requests) => ({ name: 'least-used', load: Math.min(1, requests / (100 * speed)) });
const worker = newWorker();
let openRequests = 0;
const handlers = {
  async work(sizeMs) {
    server.updatePolicy(leastUsed(++openRequests));
    await worker(sizeMs);
    server.updatePolicy(leastUsed(--openRequests));
  },
};
const server = await serve('least-used', handlers, { ...options, policy: leastUsed(0) });

process.send?.('registered');
