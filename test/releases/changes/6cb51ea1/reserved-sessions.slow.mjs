import { PoolElement, PoolUser } from 'rserpool';
import { outcome } from './shared/pool.mjs';

// `server.sessions` also counts rejected sessions until they have closed.
let served = 0;
await PoolElement.register({
  pool: 'echo',
  maxSessions: 20,
  async serve(session) {
    served++;
    for await (const message of session) await session.send(message.text());
    served--;
  },
});
const user = new PoolUser({});
async function fillServer() {
  for (let count = 0; count < 20; count++) {
    // A rejected session waits for these limits. A busy machine must not reach them.
    const session = await user.openSession('echo', { deadlineMs: 30_000 });
    await session.request('x', { timeoutMs: 30_000 });
  }
}
await outcome(fillServer());
console.log('one address has all sessions:', served === 20);
process.exit();
