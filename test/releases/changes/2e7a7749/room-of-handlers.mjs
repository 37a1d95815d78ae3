// Corrects 0.3.0: `maxConcurrentCalls` did not count a handler that still ran when its session was closed.
import { setTimeout as sleep } from 'node:timers/promises';
import { start, until } from './shared/calls.mjs';

let [running, most, isSlow] = [0, 0, true];
class Orders {
  async query() {
    most = Math.max(most, ++running);
    await until(() => !isSlow);
    running--;
  }
}
const { pool } = await start('orders', Orders, { maxConcurrentCalls: 2 });
const leaving = new AbortController();
const sessions = [pool.session(), pool.session()];
const calls = sessions.map((session) => session.query(undefined, { signal: leaving.signal }));
await until(() => running === 2);
leaving.abort();
await Promise.allSettled(calls);
for (const session of sessions) await session.close();
const later = Promise.all([pool.session().query(), pool.session().query()]);
await sleep(1_500); // time to start, if the server lets them
isSlow = false;
await later;
console.log(`with room for 2, ${most} handlers ran at once`);
process.exit();
