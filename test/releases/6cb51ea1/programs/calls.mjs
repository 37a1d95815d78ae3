// RPCs with and without state: errors, streams, timeouts, failover, and loads as fractions.
import { once } from 'node:events';
import { CallError, connect, PoolUser, Registrar, serve } from 'rserpool';

class Order {
  items = [];

  add({ item }) {
    this.items.push(item);
    if (item === 'pear') throw new CallError('sold-out', 'no pears', { data: { left: 0 } });
    return this.items;
  }

  async *list() {
    yield* this.items;
  }

  async wait(_, { signal }) {
    if (!signal.aborted) await once(signal, 'abort');
    throw signal.reason;
  }
}

const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0' });
const registrars = [registrar.asapAddress];
const key = '5e'.repeat(32);
const first = await serve('orders', Order, { registrars, key });
const orders = connect('orders', { registrars });
const order = orders.session();
console.log(await order.add({ item: 'apple' }));
await order.add({ item: 'pear' }).catch(({ code, message, data }) => console.log(code, message, data));
await order.wait({}, { timeoutMs: 200 }).catch(async ({ code, done }) => console.log(code, await done));
const second = await serve('orders', Order, { registrars, key: `${'6f'.repeat(32)},${key}` });
await first.abort();
console.log(await order.add({ item: 'plum' }));
for await (const item of order.list()) console.log(item);

const policy = { name: 'least-used', load: 1 };
const hello = ({ name }, { attempt }) => `hello ${name}, attempt ${attempt}`;
const third = await serve('greeter', { hello }, { registrars, policy, once: ['hello'] });
const greeter = connect('greeter', { registrars });
console.log(await greeter.hello({ name: 'world' }));
await greeter.goodbye({}).catch(({ code }) => console.log(code));
const user = new PoolUser({ registrars });
console.log((await user.resolve('greeter'))[0].policy);
await user.resolve('nobody').catch(({ code }) => console.log(code));

await Promise.all([orders.close(), greeter.close(), user.close()]);
await Promise.all([second.drain(), third.drain()]);
await registrar.stop();
