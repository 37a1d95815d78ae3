// Our side of the benchmark.
const data = Buffer.alloc(100, 'x');
const state = Buffer.alloc(32);
const cookies = { keys: new Map([[1, Buffer.alloc(32, 'key')]]), sealingKeyId: 1 };

const optionsOf = ({ mode }) => ({ timeoutMs: 60_000, commits: mode.startsWith('commit') });

/** Replies after the last message, so that every mode has delivered its states before the client closes. */
async function serveUpload(session, { mode, count }) {
  const batch = [];
  let processed = 0;
  for await (const message of session) {
    state.writeUInt32BE(++processed);
    if (mode === 'state') session.saveState(state);
    else if (mode === 'commit, no state') await session.commit(message);
    else if (mode === 'commit') await session.commit(message, { state });
    else if (mode === 'commit 100' && batch.push(message) === 100)
      await session.commit(batch.splice(0), { state });
    if (processed === count) await session.send('done');
  }
}

async function serveRequests(session, { mode }) {
  let processed = 0;
  for await (const message of session) {
    state.writeUInt32BE(++processed);
    if (mode === 'commit') await session.commit(message, { state, reply: data });
    else {
      session.saveState(state);
      await session.send(data);
    }
  }
}

/** @returns the registrar's address */
export async function listen(settings) {
  const { library, host, system: transport, load } = settings;
  const { PoolElement, Registrar, silent } = await import(library);
  const { asapAddress } = await Registrar.start({
    asap: `${host}:0`,
    enrp: `${host}:0`,
    transport,
    log: silent,
  });
  await PoolElement.register({
    ...optionsOf(settings),
    registrars: [asapAddress],
    transport,
    pool: 'bench',
    cookies,
    serve: (session) => (load === 'requests' ? serveRequests : serveUpload)(session, settings),
  });
  return asapAddress;
}

/** @returns a function that runs one session, and returns how many states have arrived */
export async function clientOf(settings) {
  const { library, address, system: transport, load, count } = settings;
  const { PoolUser } = await import(library);
  const user = new PoolUser({ registrars: [address], transport });
  return async () => {
    const session = await user.openSession('bench', optionsOf(settings));
    let states = 0;
    session.on('cookie', () => states++);
    session.on('disconnect', () => session.abort()); // a failover would spoil the measurement
    for (let sent = 0; sent < count; sent++)
      await (load === 'requests' ? session.request(data) : session.send(data));
    if (load === 'upload') await session[Symbol.asyncIterator]().next();
    await session.close();
    return states;
  };
}
