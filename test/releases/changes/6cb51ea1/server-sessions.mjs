import { start } from './shared/pool.mjs';

class Counter {
  count = 0;
  add() {
    return ++this.count;
  }
}
const { pool, server } = await start('counters', Counter);
await Promise.all([1, 2, 3].map(() => pool.session().add()));
console.log('entries for three sessions:', server.sessions.size);
process.exit();
