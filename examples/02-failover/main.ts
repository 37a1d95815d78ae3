// A session of messages that survives its server. Run it with `npx tsx examples/02-failover/main.ts`.
import { randomBytes } from 'node:crypto';
import { PoolElement, PoolUser, Registrar } from 'rserpool';
import type { ServedSession } from 'rserpool';

type Order = Record<'id' | 'apples', number>;
const encode = (order: Order) => Buffer.from(JSON.stringify(order));
const decode = (bytes: Uint8Array) => JSON.parse(Buffer.from(bytes).toString()) as Order;

async function serve(session: ServedSession): Promise<void> {
  let total: Order = { id: 0, apples: 0 };
  session.on('state', (saved) => (total = decode(saved)));
  session.on('state-refused', () => session.reject());
  for await (const message of session) {
    const { id, apples } = decode(message.data);
    if (id > total.id) total = { id, apples: total.apples + apples };
    session.saveState(encode(total));
    await session.send(`${total.apples} apples`);
  }
}

const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0' });
const registrars = [registrar.asapAddress];
const cookies = { keys: new Map([[1, randomBytes(32)]]), sealingKeyId: 1 }; // the same at all servers
const first = await PoolElement.register({ pool: 'apples', serve, cookies, registrars });

const user = new PoolUser({ registrars });
const session = await user.openSession('apples');
session.on('failover', () => console.log('failover'));
console.log((await session.request(encode({ id: 1, apples: 2 }))).text());

const second = await PoolElement.register({ pool: 'apples', serve, cookies, registrars });
await first.abort(); // as if its process had died
console.log((await session.request(encode({ id: 2, apples: 3 }))).text());

await user.close();
await second.drain();
await registrar.stop();
