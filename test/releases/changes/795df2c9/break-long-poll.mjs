// A long poll's `signal` stays quiet, and its `send` resolves, just after the client has closed. `processingTimeoutMs: 0` is the remedy.
import { setTimeout as sleep } from 'node:timers/promises';
import { PoolElement, PoolUser, Registrar } from 'rserpool';

// Only versions with this option accept it.
const remedy = Symbol.asyncDispose in PoolUser.prototype ? { processingTimeoutMs: 0 } : {};

await Registrar.start();
for (const [pool, options] of Object.entries({ unchanged: {}, remedied: remedy })) {
  let onPoll, onOutcome;
  const polled = new Promise((resolve) => (onPoll = resolve));
  const outcome = new Promise((resolve) => (onOutcome = resolve));
  async function serve(session) {
    for await (const _ of session) {
      onPoll();
      while (session.endReason === undefined && !session.signal.aborted) await sleep(5);
      await sleep(5);
      const isAborted = session.signal.aborted;
      onOutcome({
        isAborted,
        job: await session.send('job').then(
          () => 'lost',
          () => 'requeued',
        ),
      });
    }
  }
  await PoolElement.register({ pool, serve, timeoutMs: 60_000, log() {}, ...options });
  const session = await new PoolUser().openSession(pool, { timeoutMs: 60_000 });
  await session.send('poll');
  await polled;
  session.close();
  console.log(pool, await outcome);
}
process.exit();
