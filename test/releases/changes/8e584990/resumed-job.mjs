// Corrects 0.6.0: after a drain, the next server got both a job's state and the message that had started it, so the job ran twice.
import { startPool, until } from './shared/pool.mjs';

async function serve(served, isFirst) {
  async function work(firstPart) {
    for (let part = firstPart; part < 6; part++) {
      if (isFirst && part === 3) await until(() => served.endReason !== undefined);
      served.saveState(Uint8Array.of(part + 1));
      await served.send(String(part));
    }
  }
  let resumed;
  served.on('state', ([position]) => (resumed = work(position)));
  for await (const message of served) {
    await resumed;
    await (message.text() === 'start' ? work(0) : served.send('end'));
  }
}

const { first, session } = await startPool(serve, { resend: true });
const parts = [];
await session.send('start');
for await (const message of session) {
  if (message.text() === 'end') break;
  if (parts.push(message.text()) !== 3) continue;
  await first.drain(60_000);
  await session.send('end');
}
console.log(parts.join());
process.exit();
