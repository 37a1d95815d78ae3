// `rserpool/rpc`: sessions, tokens, streams, uploads, hooks and steps, and the mistakes that it rejects.
import { Readable } from 'node:stream';
import { Registrar, silent } from 'rserpool';
import { CallError, connect, serve } from 'rserpool/rpc';

const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0', log: silent });
const network = {
  registrars: [registrar.asapAddress],
  nearestRegistrar: true,
  log: silent,
  timeoutMs: 100_000,
};
const patient = { ...network, silenceTimeoutMs: 100_000 };
const failure = ({ code, data, unfinished }) => ({ code, data, unfinished });

class Price {
  cents = 5;
}

const tools = {
  echo: (value) => value,
  price: () => new Price(),
  charge: (_, call) => call.step('charge', ({ key }) => key),
  async *count(end) {
    for (let number = 0; number < end; number++) yield number;
  },
  async measure({ parts }) {
    let length = 0;
    for await (const part of parts) length += part.length;
    return length;
  },
};

let hasBug = true;
let reservations = 0;
class Cart {
  items = [];

  add(item) {
    if (item === 'jam') throw new CallError('sold-out', 'no jam', { data: { item } });
    return this.items.push(item);
  }

  async pay(_, call) {
    const reservation = await call.step('reserve', () => ++reservations);
    if (hasBug) throw new Error('a bug');
    return { reservation, items: this.items };
  }
}

const serveCarts = () =>
  serve('carts', Cart, { ...network, methods: ['add', 'pay'], key: '5e'.repeat(32), exitAfterDrain: false });
const toolServer = await serve('tools', tools, {
  ...network,
  methods: Object.keys(tools),
  key: '5e'.repeat(32),
  memoryBudget: false,
});
const firstServer = await serveCarts();

const client = connect('tools', patient);
console.log(await client.echo({ when: new Date(0), sizes: new Map([['a', 1n]]) }));
for await (const number of client.count(3)) console.log('item', number);
console.log('upload', await client.measure({ parts: Readable.from(['ab', 'cde']) }));
console.log('step key', await client.charge(5, { key: 'order-1' }));
console.log('step without a key', await client.charge(5).catch(failure));
console.log('instance as a result', await client.price().catch(failure));
console.log('session of an object', await client.session().echo(1).catch(failure));
console.log('no methods', await serve('tools', tools, network).catch(failure));

const hooks = {
  doubles: async (_, next) => 2 * (await next()),
  async drops(_, next) {
    await next();
  },
};
for (const [name, around] of Object.entries(hooks)) {
  const hooked = connect('tools', { ...patient, around });
  console.log('a hook that', name, await hooked.echo(21).catch(failure));
  await hooked.close();
}

const carts = connect('carts', patient);
const cart = carts.session();
console.log(await cart.add('tea'), await cart.add('jam').catch(failure));
console.log('an Error after a step', await cart.pay().catch(failure));
const token = await cart.save();
hasBug = false;
const secondServer = await serveCarts();
await firstServer.drain();
console.log('resumed', await carts.session({ from: token }).pay());

for (const closable of [client, carts, toolServer, secondServer, registrar])
  await closable[Symbol.asyncDispose]();
