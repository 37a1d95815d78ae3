// What the handlers do. All of it only waits, so it takes as long on a busy machine, and rows can run side by side.
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { computeMs, connections, queryMs } from './kinds.ts';
import type { Row } from './kinds.ts';

/** A query waits for a connection, however long ago its caller has left. It is scheduled at once, so late timers cost no capacity. */
function database(): () => Promise<void> {
  const freeAtMs = Array.from({ length: connections }, () => 0);
  return () => {
    const nowMs = performance.now();
    const endMs = Math.max(nowMs, freeAtMs.shift() ?? 0) + queryMs;
    freeAtMs.push(endMs);
    return sleep(endMs - nowMs);
  };
}

/** All requests share one connection, as with Redis, so one read can resume many handlers. */
function cache(port: number): () => Promise<void> {
  const waiting: (() => void)[] = [];
  const socket = connect(port, '127.0.0.1').setNoDelay();
  socket.on('data', (answers: Buffer) => waiting.splice(0, answers.length).forEach((resume) => resume()));
  return () =>
    new Promise((resolve) => {
      waiting.push(resolve);
      socket.write('?');
    });
}

/** Blocks the event loop like a computation. */
function compute(): Promise<void> {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, computeMs);
  return Promise.resolve();
}

export function workOf({ kind, cachePort }: Row): () => Promise<void> {
  if (kind === 'compute') return compute;
  if (kind !== 'wait-compute') return database();
  const askCache = cache(cachePort);
  return () => askCache().then(compute);
}
