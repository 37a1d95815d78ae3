import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from 'rserpool/rpc';
import { BenchProcess } from '../bench-process.ts';
import type { workers } from './pool-server.ts';

const workMs = 50;
const timeoutMs = 1_000;

/** Calls a server at twice its capacity. `ratio` is the answers that came in time while that lasted, over what it could have done. */
export async function overload(
  registrar: string,
  handler: keyof typeof workers,
  forMs: number,
): Promise<object> {
  const server = new BenchProcess(new URL('pool-server.ts', import.meta.url), [handler, registrar]);
  await server.next();
  await using pool = connect<typeof workers>(handler, { registrars: [registrar] });
  await pool[handler](workMs);
  const startMs = performance.now();
  const calls = [];
  for (let atMs = 0; atMs < forMs; atMs += workMs / 2) {
    await sleep(Math.max(0, startMs + atMs - performance.now()));
    calls.push(
      pool[handler](workMs, { timeoutMs }).then(
        () => performance.now() <= startMs + forMs,
        () => false,
      ),
    );
  }
  const answered = (await Promise.all(calls)).filter(Boolean).length;
  await server.stop();
  return { handler, calls: calls.length, answered, ratio: Number(((answered * workMs) / forMs).toFixed(2)) };
}
