// Behind an awaited close, a poison request runs once more than `maxDeliveryAttempts`. The remedy is not to await that close.
import { PoolElement, PoolUser, Registrar } from 'rserpool';

await Registrar.start();
for (const pool of ['awaited', 'not-awaited']) {
  let runs = 0;
  async function serve(session) {
    try {
      for await (const message of session) {
        if (message.text() === '{') runs++;
        await session.send(typeof JSON.parse(message.text()));
      }
    } finally {
      if (pool === 'awaited') await session.close();
      else void session.close();
    }
  }
  for (let count = 0; count < 3; count++)
    await PoolElement.register({ pool, serve, timeoutMs: 60_000, log() {} });
  const session = await new PoolUser({ log() {} }).openSession(pool, {
    timeoutMs: 60_000,
    maxDeliveryAttempts: 1,
  });
  await session.request('1', { timeoutMs: 60_000 });
  console.log(
    pool,
    await session.request('{', { timeoutMs: 60_000 }).catch(({ code }) => code),
    'runs:',
    runs,
  );
}
process.exit();
