// Corrects 0.4.0: a listener that was attached after an `await` missed the state.
import { once } from 'node:events';
import { PoolElement, PoolUser, Registrar } from 'rserpool';

let sessions = 0;
async function serve(session) {
  const isResumed = sessions++ > 0;
  if (isResumed) await once(session, 'state'); // any `await` that outlasts the cookie
  let total = 0;
  session.on('state', (saved) => (total = saved[0]));
  for await (const message of session) {
    total += Number(message.text());
    session.saveState(Uint8Array.of(total));
    await session.send(`${total} apples`);
  }
}

await Registrar.start();
await PoolElement.register({ pool: 'shop', serve, timeoutMs: 60_000 });
const session = await new PoolUser().openSession('shop', { timeoutMs: 60_000 });
await session.request('2');
session.failover();
console.log((await session.request('3')).text());
process.exit();
