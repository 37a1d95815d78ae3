// node rpc-keys.mjs          prints session tokens of `rserpool/rpc`
// node rpc-keys.mjs FILE     prints the idempotency keys of calls with those under `stored` in the file, and of calls without a session
// The records depend on these names and inputs, so they never change.
import { readFileSync } from 'node:fs';
import { Registrar, silent } from 'rserpool';
import { connect, serve } from 'rserpool/rpc';
import * as browser from 'rserpool/rpc/browser';
import { handler } from 'rserpool/rpc/handler';

class Cart {
  items = new Map();

  add(item) {
    return [...this.items.set(item, new Date(0))];
  }

  keyOf(_, call) {
    return call.key;
  }

  pay(input, call) {
    return call.step('charge', async (parent) => [parent.key, await banks.pool.keyOf(input, { parent })]);
  }
}

const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0', log: silent });
const timeoutMs = 100_000;
const network = { registrars: [registrar.asapAddress], log: silent, timeoutMs };

async function clientsOf(pool, handlers, options) {
  await serve(pool, handlers, { ...network, ...options });
  const route = handler(handlers, { ...options, pool, log: silent });
  const fetch = (url, init) => route(new Request(url, init));
  return {
    pool: connect(pool, network),
    browser: browser.connect('http://localhost/api', { timeoutMs, fetch }),
  };
}

const { keyOf, pay } = Cart.prototype;
const shared = { key: '5e'.repeat(32), owner: () => 'ada' };
const banks = await clientsOf('bank', { keyOf, pay }, { ...shared, methods: ['keyOf', 'pay'] });
const carts = await clientsOf('carts', Cart, { ...shared, methods: ['add', 'keyOf', 'pay'] });

const inputs = {
  none: undefined,
  text: 'größe 🏠',
  'long text': 'x'.repeat(70_000),
  bytes: Uint8Array.of(0, 255),
  unsorted: { orderId: 7, cents: 2, lines: [{ sku: 'tea', count: 1 }] },
  'beyond JSON': { when: new Date(0), sizes: new Map([['b', new Set([2n, NaN])]]), gap: undefined },
};

async function save(client) {
  const cart = carts[client].session();
  await cart.add('tea');
  const first = await cart.save();
  await cart.pay(1);
  return { first, 'with a history': await cart.save(), fresh: await cart.save({ fresh: true }) };
}

async function open(client, tokens) {
  const key = 'order-1';
  const seen = {};
  for (const [name, input] of Object.entries(inputs))
    seen[`key, ${name}`] = [
      await banks[client].keyOf(input, { key }),
      await banks[client].pay(input, { key }),
    ];
  for (const [kind, from] of Object.entries(tokens)) {
    const cart = carts[client].session({ from });
    seen[`token ${kind}`] = [
      await cart.keyOf(1),
      await cart.pay(1),
      await cart.pay(1),
      await cart.add('jam'),
      await cart.pay(1, { key }),
    ];
  }
  return seen;
}

const file = process.argv[2];
const { stored } = file === undefined ? {} : JSON.parse(readFileSync(file, 'utf8'));
const output = {};
for (const client of Object.keys(carts))
  output[client] = await (stored ? open(client, stored[client]) : save(client));
process.stdout.write(JSON.stringify(output), () => process.exit());
