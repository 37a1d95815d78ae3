// Corrects 0.1.0: `done` was false for a call whose handler had run.
import { EventEmitter, once } from 'node:events';
import { start } from './shared/pool.mjs';

const bank = new EventEmitter();
class Order {
  pay() {
    bank.emit('charge');
    return new Promise(() => undefined);
  }
}
const { pool, move } = await start('orders', Order);
const caller = new AbortController();
const failure = pool
  .session()
  .pay(1, { signal: caller.signal })
  .catch((error) => error);
await once(bank, 'charge');
caller.abort();
const error = await failure;
await move();
console.log(error.code, await error.done);
process.exit();
