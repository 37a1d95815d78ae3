import { setTimeout as sleep } from 'node:timers/promises';
import { connect, Registrar, serve } from 'rserpool';

const patient = { timeoutMs: 60_000 };
await Registrar.start();

/** A further server of the pool, and a client. */
export async function start(name, handlers, options = {}) {
  const server = await serve(name, handlers, { ...patient, ...options });
  return { server, pool: connect(name, { ...patient, silenceTimeoutMs: 60_000 }) };
}

export async function until(check) {
  while (!check()) await sleep(10);
}
