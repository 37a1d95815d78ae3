// A server that gets SIGTERM while it works on a message, or while it waits for a registrar.
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { PoolElement } from 'rserpool';

const { listener, drainsFirst, ...options } = JSON.parse(process.argv[2]);
const seen = { drains: 0, warnings: [] };
const log = (level, event) => level === 'warn' && seen.warnings.push(event);
const terminate = () => process.kill(process.pid, 'SIGTERM');

async function serve(session) {
  session.on('drain', () => {
    seen.drains++;
    void session.close();
  });
  for await (const message of session) {
    if (drainsFirst) void server.drain(100_000);
    terminate();
    await sleep(200);
    await session.commit(message, { reply: 'done' });
  }
}

const starting = new AbortController();
if (listener === 'aborts the start') process.once('SIGTERM', () => starting.abort());
const isWaiting = options.probes !== undefined;
const server = await PoolElement.register({
  pool: 'Work',
  ...(options.service === undefined && { commits: true, serve }),
  ...(isWaiting && { healthy: () => !terminate(), healthCheckIntervalMs: 100_000 }),
  signal: starting.signal,
  drainTimeoutMs: 100_000,
  log,
  ...options,
}).catch((error) => {
  seen.error = error.code;
});

const listeners = {
  drains: () => server.drain(100_000),
  'drains later': () => once(server.signal, 'abort').then(() => server.drain(100_000)),
  'does nothing': () => undefined,
};
if (listener in listeners) process.once('SIGTERM', listeners[listener]);
if (listener === 'is prepended')
  process.prependOnceListener('SIGTERM', async () => {
    await server.drain(100_000);
    seen.cleanup = await sleep(50, 'done');
  });
process.once('beforeExit', () => console.log(JSON.stringify(seen)));
if (server !== undefined) console.log('{}');
