// Corrects 0.4.0: a server that replied to a closed session lost the messages that it had received.
import { setTimeout as sleep } from 'node:timers/promises';
import { PoolElement, PoolUser, Registrar } from 'rserpool';

async function serve(session) {
  let stored = 0;
  try {
    for await (const message of session) {
      await closed;
      await sleep(300);
      stored++;
      await session.send(message.data);
    }
  } finally {
    console.log(`stored ${stored} of 3`);
    process.exit();
  }
}

await Registrar.start();
await PoolElement.register({ pool: 'shop', serve, timeoutMs: 60_000 });
const session = await new PoolUser().openSession('shop', { timeoutMs: 60_000 });
for (const record of ['a', 'b', 'c']) await session.send(record);
const closed = session.close();
