// Sessions with commits: the state includes every message once, through a crash, a drain, an exception and either side's close.
import { once } from 'node:events';
import { PoolElement, PoolUser, Registrar, silent } from 'rserpool';

const patienceMs = 100_000;
const timing = { heartbeatTimeoutMs: patienceMs, closeTimeoutMs: patienceMs };
const common = { transport: 'tcp', timing, log: silent };
const registrar = await Registrar.start({
  ...common,
  asap: '127.0.0.1:0',
  enrp: '127.0.0.1:0',
  timers: { keepAliveTimeoutMs: patienceMs },
});
const network = { ...common, registrars: [registrar.asapAddress] };
const cookies = { keys: new Map([[1, Buffer.alloc(32, 0x5e)]]), sealingKeyId: 1, encrypt: true };
const user = new PoolUser(network);

const register = (pool, serve) =>
  PoolElement.register({ ...network, pool, serve, commits: true, cookies, timeoutMs: patienceMs });
const open = (pool, options) =>
  user.openSession(pool, {
    commits: true,
    timeoutMs: patienceMs,
    connectTimeoutMs: patienceMs,
    commitTimeoutMs: patienceMs,
    ...options,
  });
const textOf = (bytes = []) => Buffer.from(bytes).toString();

/** Appends each message to the state, and answers '?' with it. */
async function append(served) {
  let letters = textOf(served.state);
  console.log('  the next server restores', letters);
  for await (const message of served) {
    if (message.text() === '?') await served.commit(message, { reply: letters });
    else await served.commit(message, { state: Buffer.from((letters += message.text())) });
  }
}

/** The first server commits 'a', reads 'b' and 'c' without committing them, and then ends in one of these ways. */
const endings = {
  crash: (_, server) => server.abort(),
  exception() {
    throw new Error('a bug');
  },
  async drain(served, server, commitBatch) {
    served.on('drain', () => served.close());
    void server.drain(patienceMs);
    for await (const message of served) throw new Error(`unexpected message ${message.text()}`);
    console.log('  the loop ends with', served.endReason);
    await commitBatch();
  },
  async "server's close"(served, server, commitBatch) {
    await commitBatch();
    void served.close();
    void server.deregister();
  },
};

for (const [name, end] of Object.entries(endings)) {
  console.log(name);
  const first = await register(name, async (served) => {
    const batch = [];
    for await (const message of served) {
      if (message.text() === 'a') await served.commit(message, { state: Buffer.from('a'), reply: 'got a' });
      else if (batch.push(message) === 2) break;
    }
    await end(served, first, () => served.commit(batch, { state: Buffer.from('abc') }));
  });
  const session = await open(name);
  console.log(' ', (await session.request('a')).text());
  const second = await register(name, append);
  const moved = once(session, 'failover');
  for (const letter of 'bc') await session.send(letter);
  await moved;
  await session.send('d');
  console.log('  state', (await session.request('?')).text());
  console.log(' ', await session.close());
  for (const server of [first, second]) await server.abort();
}

console.log("client's close");
let onServed;
const lastBatch = new Promise((resolve) => (onServed = resolve));
const batches = await register('batches', async (served) => {
  const batch = [];
  for await (const message of served) if (batch.push(message) === 2) await served.commit(batch.splice(0));
  onServed([served.endReason, batch.map((message) => message.text())]);
  await served.commit(batch);
});
const upload = await open('batches');
for (const letter of 'abcde') await upload.send(letter);
console.log(' ', await upload.close(), await lastBatch);

console.log('replies, and a commit out of order');
const replies = await register('replies', async (served) => {
  const messages = [];
  for await (const message of served) if (messages.push(message) === 3) break;
  try {
    await served.commit(messages[1]);
  } catch ({ code }) {
    console.log(' ', code);
  }
  await served.commit(messages.slice(0, 2), { reply: 'for the second request' });
  await served.commit(messages[2], { reply: 'for the loop' });
});
const pipelined = await open('replies');
const requests = [pipelined.request('a'), pipelined.request('b')];
await pipelined.send('c');
console.log(' ', JSON.stringify((await Promise.all(requests)).map((reply) => reply.text())));
for await (const reply of pipelined) {
  console.log(' ', reply.text());
  break;
}

console.log('a message that no server commits');
let attempts = 0;
const failing = await register('failing', async (served) => {
  for await (const message of served) throw new Error(`attempt ${++attempts} at ${message.text()}`);
});
const poisoned = await open('failing', { maxDeliveryAttempts: 2 });
await poisoned.send('poison');
const { undelivered } = await poisoned.close();
console.log('  undelivered', ...undelivered.map(({ data }) => textOf(data)), 'after', attempts, 'attempts');

pipelined.abort();
await user.close();
for (const server of [batches, replies, failing]) await server.abort();
await registrar.stop();
