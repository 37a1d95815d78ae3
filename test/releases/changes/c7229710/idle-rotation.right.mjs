// A right 0.7.0 program: an idle, then read-only, session with commits crosses servers whose sealing keys differ
// (step 2 of a rotation, half rolled out, rolled back to step 1, and rolled out again). Every server has both keys.
// Sealing again must not change the state or the events, trip the replay check of a server that the session
// returns to, answer a request, use a buffer that serve has modified, or reset the count of attempts.
import { once } from 'node:events';
import { PoolElement, PoolUser, Registrar, silent as log } from 'rserpool';

const keys = new Map([
  [1, Buffer.alloc(32, 1)],
  [2, Buffer.alloc(32, 2)],
]);
const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0', log });
const registrars = [registrar.asapAddress];
const user = new PoolUser({ registrars, log });
const options = { commits: true, retryDelayMs: { min: 10, max: 40 } };
const until = async (test) => {
  while (!test()) await new Promise((resolve) => setTimeout(resolve, 5));
};

let visits = 0,
  poisoned = 0,
  current;
async function serve(session) {
  const size = session.state?.length ?? 1;
  let total = session.state?.[0] ?? 0;
  session.state?.fill(0xee); // the program owns what it receives
  current = session;
  visits++;
  for await (const message of session) {
    const text = message.text();
    if (text === 'poison') {
      poisoned++;
      throw new Error('poison');
    }
    if (text === 'read') {
      await session.commit(message, { reply: `total ${total}, restored ${size} bytes` });
      continue;
    }
    total += Number(text);
    const state = Buffer.alloc(text === '100' ? 65_464 : 8, total); // 65,464: the most that a signed cookie holds
    const committed = session.commit(message, { state, reply: `total ${total}` });
    state.fill(0xdd); // commit has copied it
    await committed;
  }
}
const start = (pool, sealingKeyId, encrypt = false) =>
  PoolElement.register({
    pool,
    serve,
    commits: true,
    cookies: { keys, sealingKeyId, encrypt },
    registrars,
    log,
  });
async function move(session, leave) {
  const before = visits,
    moved = once(session, 'failover');
  await leave();
  await moved;
  await until(() => visits > before);
}
const ask = async (session, text) => console.log(`${text}: ${(await session.request(text)).text()}`);

let server = await start('idle', 1);
const session = await user.openSession('idle', options);
const events = { cookie: 0, disconnect: 0, failover: 0 };
for (const name of Object.keys(events)) session.on(name, () => events[name]++);
await ask(session, '2');
await ask(session, '3');
for (const [key, how] of [
  [2, 'abort'],
  [1, 'drain'],
  [2, 'abort'],
]) {
  const old = server;
  server = await start('idle', key);
  await move(session, () => (how === 'abort' ? old.abort() : old.drain(200)));
  console.log(`idle at a server that seals with key ${key}`);
}
await ask(session, 'read');
await move(session, () => current.close()); // back to the server that has just seen this cookie
await ask(session, 'read');
await ask(session, '4');
console.log(JSON.stringify(events));

// Each attempt restores the cookie under the other key. The session must still end after five.
const other = await start('idle', 1);
await session.send('poison');
const { undelivered } = await session.close();
console.log(
  `attempts ${poisoned}, undelivered ${undelivered.map(({ data }) => Buffer.from(data).toString())}`,
);

// The new key comes with encryption, which leaves no room for the largest signed state. It is only read.
const signing = await start('large', 1);
const large = await user.openSession('large', options);
await ask(large, '100');
const encrypting = await start('large', 2, true);
await move(large, () => signing.abort());
await ask(large, 'read');
console.log(`undelivered ${(await large.close()).undelivered.length}`);

// A rollback to servers that lack the new key.
const startOld = () =>
  PoolElement.register({
    pool: 'back',
    serve,
    commits: true,
    cookies: { keys: new Map([[1, keys.get(1)]]), sealingKeyId: 1 },
    registrars,
    log,
  });
const beforeRotation = await startOld();
const back = await user.openSession('back', options);
await ask(back, '7');
const rotated = await start('back', 2);
await move(back, () => beforeRotation.abort());
await ask(back, 'read');
const rolledBack = await startOld();
await rotated.abort();
await ask(back, 'read');

await user.close();
await Promise.all([server, other, encrypting, rolledBack].map((element) => element.drain(200)));
await registrar.stop();
