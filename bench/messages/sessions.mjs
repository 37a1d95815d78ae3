// Our side of the benchmark, with the defaults of everything that a row does not name.
import { join } from 'node:path';

function networkOf({ system, keys }, identity) {
  return system === 'tls' ? { credential: join(keys, identity) } : { transport: system };
}

function serverOf({ load, stateBytes, batchSize, commits }) {
  const state = stateBytes === 0 ? undefined : Buffer.alloc(stateBytes);
  return async (session) => {
    const batch = [];
    let processed = 0;
    for await (const message of session) {
      state?.writeUInt32BE(++processed);
      const reply = load === 'requests' ? message.data : undefined;
      if (!commits) {
        session.saveState(state);
        await session.send(reply);
      } else if (batchSize === 1) await session.commit(message, { state, reply });
      else if (batch.push(message) === batchSize) await session.commit(batch.splice(0), { state });
    }
  };
}

/** @returns the registrar's address */
export async function listen(settings) {
  const { library, host, system, work } = settings;
  const { PoolElement, Registrar, silent } = await import(library);
  const { asapAddress } = await Registrar.start({
    ...networkOf(settings, 'registrar'),
    asap: `${host}:0`,
    enrp: `${host}:0`,
    log: silent,
  });
  await PoolElement.register({
    ...networkOf(settings, 'server'),
    ...(system !== 'tls' && { key: 'ab'.repeat(32) }), // a credential has its own
    registrars: [asapAddress],
    pool: 'bench',
    commits: work.commits,
    serve: serverOf(work),
  });
  return asapAddress;
}

/** @returns a function that runs one session, and returns how many states have arrived */
export async function clientOf(settings) {
  const { load, messages, messageBytes, commits } = settings.work;
  const { PoolUser } = await import(settings.library);
  const user = new PoolUser({
    ...networkOf(settings, 'client'),
    registrars: [settings.address],
    staleCacheMs: settings.staleCacheMs,
  });
  const data = Buffer.alloc(messageBytes, 'x');
  return async () => {
    const session = await user.openSession('bench', { commits });
    let states = 0;
    session.on('cookie', () => states++);
    session.on('disconnect', () => session.abort()); // a failover would spoil the measurement
    for (let sent = 0; sent < messages; sent++)
      await (load === 'requests' ? session.request(data) : session.send(data));
    await session.close();
    return states;
  };
}
