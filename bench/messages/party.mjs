// A server or a client of the benchmark. It is JavaScript, so that no compiler runs in a measured process.
const { role, library, mode, pool, count, options } = JSON.parse(process.argv[2]);
const { PoolElement, PoolUser } = await import(library);
const commits = mode.startsWith('commit') ? { commits: true } : {};
const data = Buffer.alloc(100, 'x');
const state = Buffer.alloc(32);

/** Replies after the last message, so that every mode has delivered its states before the client closes. */
async function serve(session) {
  const batch = [];
  let processed = 0;
  for await (const message of session) {
    state.writeUInt32BE(++processed);
    if (mode === 'saveState each') session.saveState(state);
    else if (mode === 'commit each, no state') await session.commit(message);
    else if (mode === 'commit each') await session.commit(message, { state });
    else if (mode === 'commit 100' && batch.push(message) === 100)
      await session.commit(batch.splice(0), { state });
    if (processed === count) await session.send('done');
  }
}

/** @returns how many states have arrived */
async function upload(user) {
  const session = await user.openSession(pool, { ...commits, timeoutMs: 60_000 });
  let states = 0;
  session.on('cookie', () => states++);
  session.on('disconnect', () => session.abort()); // a failover would spoil the measurement
  for (let sent = 0; sent < count; sent++) await session.send(data);
  await session[Symbol.asyncIterator]().next();
  const { undelivered } = await session.close();
  if (undelivered.length > 0) throw new Error(`${undelivered.length} messages are undelivered`);
  return states;
}

const cookies = { keys: new Map([[1, Buffer.alloc(32, 'key')]]), sealingKeyId: 1 };
const user = role === 'client' ? new PoolUser(options) : undefined;
if (role === 'server')
  await PoolElement.register({ ...options, ...commits, pool, cookies, serve, timeoutMs: 60_000 });
process.on('message', async (request) =>
  process.send(request === 'cpu' ? process.cpuUsage() : await upload(user)),
);
process.on('disconnect', () => process.exit());
process.send('ready');
