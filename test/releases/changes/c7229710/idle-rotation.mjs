// Corrects 0.7.0: an idle session with commits lost its state in the documented rotation of the state key.
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { PoolElement, PoolUser, Registrar, silent } from 'rserpool';

/** Nobody is given up for its silence, however busy the machine is. */
const common = { transport: 'tcp', timing: { heartbeatTimeoutMs: 90_000 }, log: silent };
const timers = { keepAliveTimeoutMs: 90_000 };
const registrar = await Registrar.start({ ...common, asap: '127.0.0.1:0', enrp: '127.0.0.1:0', timers });
const network = { ...common, registrars: [registrar.asapAddress] };

let visits = 0;
async function serve(served) {
  served.on('state-refused', () => (console.log('state refused'), process.exit()));
  visits++;
  for await (const message of served) {
    const state = message.text() === 'read' ? undefined : message.data;
    await served.commit(message, { state, reply: served.state ?? 'stored' });
  }
}

function start(keyIds, sealingKeyId) {
  const cookies = { keys: new Map(keyIds.map((id) => [id, Buffer.alloc(32, id)])), sealingKeyId };
  return PoolElement.register({ ...network, pool: 'rows', serve, commits: true, cookies, timeoutMs: 60_000 });
}

let server = await start([1], 1);
const session = await new PoolUser(network).openSession('rows', { commits: true, timeoutMs: 60_000 });
await session.request('the state');
for (const [keyIds, sealingKeyId] of [
  [[1, 2], 1],
  [[1, 2], 2],
  [[2], 2],
]) {
  const [old, visitsBefore, moved] = [server, visits, once(session, 'failover')];
  server = await start(keyIds, sealingKeyId);
  await Promise.all([old.drain(1_000), moved]);
  while (visits === visitsBefore) await sleep(10);
}
console.log((await session.request('read')).text());
process.exit();
