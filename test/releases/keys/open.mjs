// node open.mjs COMMAND VERSION STORED: prints states and idempotency keys, for fixed inputs and the output of save.mjs.
import { Readable } from 'node:stream';
import { all, bank, carts, gateway, pageWith } from './shop.mjs';

const { tokens, entries } = JSON.parse(process.argv[4]);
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
const innerCalls = {
  parent: (target, options) => target.checkOut(unsorted, options),
  'repeating stream': (target, options) => all(target.repeating(unsorted, options)),
  'skipping stream': (target, options) => all(target.skipping(unsorted, options)),
};
const requests = {
  ...innerCalls,
  twice: async (cart, options) => [await cart.pay(unsorted, options), await cart.pay(unsorted, options)],
  'after a read': async (cart, options) => [await cart.view(), await cart.pay(1, options)],
  'after a change': (cart, options) => cart.add('jam').then(() => cart.pay(1, options)),
  ...(process.argv[3] !== '0.2.0' && {
    checkpoints: (cart, options) => cart.steps({}, options),
    'stream with checkpoints': (cart, options) => all(cart.instalments(undefined, options)),
    'after a save': async (cart, options) => carts.session({ from: await cart.save() }).pay(1, options),
  }),
};
async function post(path, headers) {
  const response = await fetch(`${gateway}/pools/${path}`, {
    method: 'POST',
    headers,
    body: JSON.stringify(unsorted),
  });
  return response.json();
}

const seen = {};
for (const [name, input] of Object.entries(inputs)) seen[`key, ${name}`] = await bank.charge(input, { key });
for (const [name, request] of Object.entries(innerCalls)) seen[`key, ${name}`] = await request(bank, { key });
for (const [name, request] of Object.entries(requests))
  seen[`key, session, ${name}`] = await request(carts.session(), { key });
seen['key, gateway'] = await post('bank/charge', { 'Idempotency-Key': key });
for (const [kind, from] of Object.entries(tokens)) {
  for (const [name, request] of Object.entries(requests))
    seen[`token ${kind}, ${name}`] = await request(carts.session({ from }));
  seen[`token ${kind}, key`] = await carts.session({ from }).pay(unsorted, { key });
  seen[`token ${kind}, gateway`] = await post('carts/pay', { 'RSerPool-Session': from });
  seen[`token ${kind}, gateway, key`] = await post('carts/pay', {
    'RSerPool-Session': from,
    'Idempotency-Key': key,
  });
}
for (const [kind, entry] of Object.entries(entries)) {
  const page = await pageWith(entry);
  seen[`page ${kind}`] = [
    ...(await all(page.instalments())),
    await page.view(),
    await page.pay(unsorted),
    await page.pay(unsorted, { key }),
  ];
}
process.stdout.write(JSON.stringify(seen), () => process.exit());
