import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { PoolElement, PoolUser, Registrar, silent } from 'rserpool';

/** Nobody is given up for its silence, however busy the machine is. */
const common = {
  transport: 'tcp',
  timing: { heartbeatTimeoutMs: 90_000, closeTimeoutMs: 90_000 },
  log: silent,
};

/** @returns the options of its servers and clients */
export async function startRegistrar(options) {
  const timers = { keepAliveTimeoutMs: 90_000 };
  const registrar = await Registrar.start({
    ...common,
    asap: '127.0.0.1:0',
    enrp: '127.0.0.1:0',
    timers,
    ...options,
  });
  return { ...common, registrars: [registrar.asapAddress] };
}

/** Opens a session at a first server, which closes it on 'drain', and starts a second server. */
export async function startPool(serve, sessionOptions, processingTimeoutMs = 60_000) {
  const network = await startRegistrar();
  const options = { ...network, pool: 'rows', timeoutMs: 60_000, processingTimeoutMs };
  const first = await PoolElement.register({ ...options, serve: (served) => serve(served, true) });
  const accepted = once(first, 'session');
  const session = await new PoolUser(network).openSession('rows', { ...sessionOptions, timeoutMs: 60_000 });
  const [served] = await accepted;
  served.on('drain', () => served.close());
  await PoolElement.register({ ...options, serve: (next) => serve(next, false) });
  return { first, session };
}

export async function until(holds) {
  while (!holds()) await sleep(10);
}
