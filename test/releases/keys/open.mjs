// node open.mjs STORED: prints states and idempotency keys, for fixed inputs and the tokens and browser storage entries of a record.
import { Readable } from 'node:stream';
import { bank, carts, gateway, pageWith } from './shop.mjs';

const { tokens, entries } = JSON.parse(process.argv[2]);
const key = 'order-1';
const unsorted = { orderId: 7, cents: 2, lines: [{ sku: 'tea', count: 1 }] };
const inputs = {
  none: undefined,
  text: 'größe 🏠',
  'long text': 'x'.repeat(70_000),
  bytes: Buffer.of(0, 255),
  sorted: { a: 1, b: 2 },
  unsorted,
  'beyond JSON': {
    when: new Date(0),
    sizes: new Map([
      ['b', NaN],
      ['a', new Set([2, 1])],
    ]),
    gap: undefined,
  },
  shared: { to: unsorted, from: unsorted },
  upload: { name: 'a', data: Readable.from(['part']) },
};
const requests = {
  twice: async (cart, options) => [await cart.pay(unsorted, options), await cart.pay(unsorted, options)],
  'after a read': async (cart, options) => [await cart.view(), await cart.pay(1, options)],
  'after a change': (cart, options) => cart.add('jam').then(() => cart.pay(1, options)),
  'after a save': async (cart, options) => carts.session({ from: await cart.save() }).pay(1, options),
};
async function post(path, headers) {
  const response = await fetch(`${gateway}/pools/${path}`, {
    method: 'POST',
    headers,
    body: JSON.stringify(unsorted),
  });
  return response.json();
}

const calls = {};
for (const [name, input] of Object.entries(inputs)) calls[`key, ${name}`] = await bank.charge(input, { key });
for (const [name, request] of Object.entries(requests))
  calls[`key, session, ${name}`] = await request(carts.session(), { key });
calls['key, gateway'] = await post('bank/charge', { 'Idempotency-Key': key });
for (const [kind, from] of Object.entries(tokens)) {
  for (const [name, request] of Object.entries(requests))
    calls[`token ${kind}, ${name}`] = await request(carts.session({ from }));
  calls[`token ${kind}, key`] = await carts.session({ from }).pay(unsorted, { key });
  calls[`token ${kind}, gateway`] = await post('carts/pay', { 'RSerPool-Session': from });
  calls[`token ${kind}, gateway, key`] = await post('carts/pay', {
    'RSerPool-Session': from,
    'Idempotency-Key': key,
  });
}

const pages = {};
for (const [kind, entry] of Object.entries(entries)) {
  const page = pageWith(entry);
  pages[kind] = {
    state: await page.view(),
    keys: [await page.pay(unsorted), await page.pay(unsorted, { key })],
  };
}
process.stdout.write(JSON.stringify({ calls, pages }), () => process.exit());
