// With an `end` listener and unread messages, `send` resolves just after a failure. The remedy is to test `signal`, or to use the listener's list.
import { once } from 'node:events';
import { PoolElement, PoolUser, Registrar } from 'rserpool';

async function serve(session) {
  const ended = once(session, 'end');
  await once(session.signal, 'abort');
  const outcome = await session.send('job').then(
    () => 'resolves',
    () => 'rejects',
  );
  for await (const _ of session);
  const [, undelivered = []] = await ended;
  console.log(`send ${outcome}; signal aborted: ${session.signal.aborted}; listed: ${undelivered.length}`);
  process.exit();
}

await Registrar.start();
await PoolElement.register({ pool: 'jobs', serve, timeoutMs: 60_000, log() {} });
const session = await new PoolUser().openSession('jobs', { timeoutMs: 60_000 });
await session.send('unread');
setTimeout(() => session.abort(), 1_000);
