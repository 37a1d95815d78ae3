import { setTimeout as sleep } from 'node:timers/promises';
import { outcome, start } from './shared/pool.mjs';

const instances = new Set();
class Counter {
  count = 0;
  async add(delayMs) {
    instances.add(this);
    await sleep(delayMs);
    return ++this.count;
  }
}
const counter = (await start('counters', Counter)).pool.session();
await counter.add(0);
await sleep(4_000);
await counter.add(0);
console.log('instances after a pause:', instances.size);
console.log(await outcome(counter.add(8_000, { timeoutMs: 1_000 })), 'and then', await counter.add(0));
process.exit();
