// A session of messages that survives its server. Run it with `node examples/02-failover/main.ts`.
import { randomBytes } from 'node:crypto';
import { PoolElement, PoolUser, Registrar } from 'rserpool';
import type { ServedSession } from 'rserpool';

async function serve(session: ServedSession): Promise<void> {
  let total = Number(session.state?.text() ?? 0);
  for await (const message of session) {
    total += Number(message.text());
    await session.commit(message, { state: `${total}`, reply: `${total} apples` });
  }
}

const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0' });
const registrars = [registrar.asapAddress];
const key = randomBytes(32).toString('hex'); // encrypts the state; the same at all servers
const first = await PoolElement.register({ pool: 'apples', serve, commits: true, key, registrars });

const user = new PoolUser({ registrars });
const session = await user.openSession('apples');
session.on('failover', () => console.log('failover'));
console.log((await session.request('2')).text());

const second = await PoolElement.register({ pool: 'apples', serve, commits: true, key, registrars });
await first.abort(); // as if its process had died
console.log((await session.request('3')).text());

await user.close();
await second.drain();
await registrar.stop();
