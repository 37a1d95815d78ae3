// Steps through a failover, a compensation, an unfinished call, and a reader who leaves a stream.
import { CallError, connect, Registrar, serve, silent } from 'rserpool';

const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0', log: silent });
const network = { registrars: [registrar.asapAddress], log: silent, timeoutMs: 60_000 };
const options = { ...network, key: '5e'.repeat(32), strict: true, methods: ['buy', 'ask', 'view'] };
/** What the warehouse does at its next requests. After those, it ships. */
const incidents = [];

class Order {
  bought = [];
  billedWords = 0;

  async buy(item, call) {
    await call.step('charge', ({ key }) => console.log('charge', item, key));
    try {
      await call.step('ship', ({ key }) => {
        console.log('ship', item, key);
        return incidents.shift()?.();
      });
    } catch (error) {
      await call.step('refund', ({ key }) => console.log('refund', item, key));
      throw error;
    }
    return this.bought.push(item);
  }

  async *ask(_, call) {
    let words = 0;
    try {
      for await (const word of call.stream('answer', answer)) {
        words++;
        yield word;
      }
    } finally {
      this.billedWords += await call.step('bill', () => words);
    }
  }

  view() {
    return { ...this };
  }
}

async function* answer({ parts }) {
  yield* ['one', 'two', 'three', 'four'].slice(parts.length);
}

const servers = [await serve('orders', Order, options)];
const orders = connect('orders', network);
const order = orders.session();
const buy = (item) => order.buy(item, { key: item }).then(console.log, ({ code }) => console.log(code));

const isShipping = new Promise((resolve) => incidents.push(() => new Promise(() => resolve())));
const bought = buy('tea');
await isShipping;
servers.push(await serve('orders', Order, options));
await servers.shift().abort();
await bought;

incidents.push(() => Promise.reject(new CallError('sold-out', 'no milk')));
await buy('milk');

incidents.push(() => Promise.reject(new Error('unreachable')));
await buy('rice');
await buy('salt');
await buy('rice');

for await (const word of order.ask()) if (word === 'two') break;
console.log(await order.view());

await orders.close();
await servers[0].drain();
await registrar.stop();
