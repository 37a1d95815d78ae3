import { PoolElement, PoolUser } from 'rserpool';
import { outcome } from './shared/pool.mjs';

const server = await PoolElement.register({
  pool: 'echo',
  maxSessions: 20,
  async serve(session) {
    for await (const message of session) await session.send(message.text());
  },
});
const user = new PoolUser({});
for (let count = 0; count < 20; count++)
  await outcome(
    user
      .openSession('echo', { deadlineMs: 2_000 })
      .then((session) => session.request('x', { timeoutMs: 2_000 })),
  );
console.log('one address has all sessions:', server.sessions.size === 20);
process.exit();
