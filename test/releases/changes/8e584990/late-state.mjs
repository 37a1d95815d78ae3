// Corrects 0.6.0: a state that was saved after the loop was dropped if the drain had found messages in the queue.
import { startPool, until } from './shared/pool.mjs';

let hasStarted = false;
async function serve(served, isFirst) {
  let total = 0;
  served.on('state', ([saved]) => (total = saved));
  for await (const message of served) {
    hasStarted = true;
    if (isFirst) await until(() => served.endReason !== undefined);
    if (message.text() === 'row') total++;
    else await served.send(String(total));
  }
  served.saveState(Uint8Array.of(total));
}

const { first, session } = await startPool(serve, { resend: true });
for (let row = 0; row < 5; row++) await session.send('row');
await until(() => hasStarted);
await first.drain(60_000);
console.log(`${(await session.request('total')).text()} of 5 rows`);
process.exit();
