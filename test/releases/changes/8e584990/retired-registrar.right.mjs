// A client was given A and has learned B. B stops, then A, and only B returns.
import { setTimeout as sleep } from 'node:timers/promises';
import { PoolElement, PoolUser, Registrar } from 'rserpool';

const log = () => {};
const start = (options) => Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0', log, ...options });
async function serve(session) {
  for await (const message of session) await session.send(message.text());
}
async function use(pool, registrar) {
  const server = await PoolElement.register({ pool, serve, log, registrars: [registrar.asapAddress] });
  const session = await user.openSession(pool, { timeoutMs: 20_000 });
  console.log((await session.request(pool)).text());
  await session.close();
  await server.deregister();
}
const a = await start();
let b = await start({ peers: [a.enrpAddress] });
const place = { asap: b.asapAddress, enrp: b.enrpAddress };
const user = new PoolUser({ registrars: [a.asapAddress], log });
await use('both run', a);
await sleep(2000);
await b.stop();
await sleep(1500);
await use('only A runs', a);
await a.stop();
b = await start(place);
await use('only B runs', b);
await user.close();
await b.stop();
