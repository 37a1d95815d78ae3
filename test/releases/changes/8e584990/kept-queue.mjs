// Corrects 0.6.0: a slow server gave up its queue to a client that only logged the messages.
import { startPool, until } from './shared/pool.mjs';

let hasStarted = false;
async function serve(served) {
  const stored = [];
  for await (const message of served) {
    hasStarted = true;
    await until(() => session.state.failovers > 0);
    stored.push(message.text());
  }
  console.log(`${stored.length} of 5 rows`);
  process.exit();
}

const { first, session } = await startPool(serve, {}, 100);
for (let row = 0; row < 5; row++) await session.send('row');
await until(() => hasStarted);
await first.drain(60_000);
