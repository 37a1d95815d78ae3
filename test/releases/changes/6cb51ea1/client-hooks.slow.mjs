import { setTimeout as sleep } from 'node:timers/promises';
import { start } from './shared/pool.mjs';

class Counter {
  count = 0;
  add() {
    console.log('call', ++this.count);
  }
}
async function around(_, next) {
  await next();
  await sleep(1_000);
  console.log('a hook ends');
}
const counter = (await start('counters', Counter, {}, { around })).pool.session();
await Promise.all([counter.add(), counter.add()]);
process.exit();
