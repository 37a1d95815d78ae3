// Starts a registrar and the server processes, and sends them the requests in real time.
import { fork } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { Registrar } from 'rserpool';
import { connect } from 'rserpool/rpc';
import type { PolicyModule } from 'rserpool';
import type { ConnectOptions } from 'rserpool/rpc';
import { requests, speeds } from './workload.ts';

interface Worker {
  work(sizeMs: number): Promise<void>;
}

/** Measures all pools at the same time. @returns the mean response time of each, in milliseconds */
export async function measure(pools: readonly string[], policy: PolicyModule): Promise<number[]> {
  const policies = [policy];
  const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0', policies });
  const program = new URL('server.mjs', import.meta.url);
  const servers = speeds.map((speed) =>
    fork(program, [registrar.asapAddress, String(speed)], { execArgv: [] }),
  );
  try {
    await Promise.all(servers.map(registered));
    // Like the simulated proxy, the client subscribes to the servers' reports, and selects by itself.
    const options = { registrars: [registrar.asapAddress], policies, subscribe: true, timeoutMs: 120_000 };
    return await Promise.all(pools.map((pool) => sendRequests(pool, options)));
  } finally {
    for (const server of servers) server.kill();
    await registrar.stop();
  }
}

function registered(server: ChildProcess): Promise<unknown> {
  return new Promise((resolve, reject) => {
    server.once('message', resolve);
    server.once('exit', (code) =>
      reject(new Error(`A server exited with code ${code} before it had registered.`)),
    );
  });
}

async function sendRequests(pool: string, options: ConnectOptions): Promise<number> {
  const workers = connect<Worker>(pool, options);
  try {
    const responseTimesMs = await Promise.all(
      requests.map(async ({ arrivalMs, sizeMs }) => {
        await sleep(arrivalMs);
        const startMs = performance.now();
        await workers.work(sizeMs);
        return performance.now() - startMs;
      }),
    );
    return responseTimesMs.reduce((sum, ms) => sum + ms) / requests.length;
  } finally {
    await workers.close();
  }
}
