// How files/outcome-tokens.json was made, once, by the root export of the built release: node make-outcome-tokens.mjs RELEASE FOLDER
// Each token has an unfinished call, whose journal has a placeholder or an error with a class. The key is for these tests only.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { errorClasses } from './error-classes.ts';

const [release, folder] = process.argv.slice(2);
const { CallError, connect, Registrar, saveSession, serve, silent } = await import(
  join(release, 'packages/rserpool/dist/index.js')
);

const failWith = (name) => (call) =>
  call
    .step('charge', () => Promise.reject(new (errorClasses(CallError)[name])('declined', 'no')))
    .catch(() => undefined);
const starts = {
  mail: (call) => call.step('mail', () => new Response('sent')),
  ...Object.fromEntries(Object.keys(errorClasses(CallError)).map((name) => [name, failWith(name)])),
  async coupon(call) {
    const [coupons, stock] = [errorClasses(CallError), errorClasses(CallError)];
    const error = await call
      .step('coupon', () => Promise.reject(new coupons.ShopError('no-coupon', '')))
      .catch((thrown) => thrown);
    return error instanceof stock.ShopError;
  },
};

let start;
class Order {
  value = 0;

  async run(_, call) {
    await start(call);
    await call.step('pause', () => Promise.reject(new Error('status 503')));
  }
}

const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0', log: silent });
const network = { registrars: [registrar.asapAddress], log: silent, timeoutMs: 100_000 };
await serve('Pool', Order, { ...network, methods: ['run'], key: 'ab'.repeat(32) });
const tokens = {};
for (const name of Object.keys(starts)) {
  start = starts[name];
  const order = connect('Pool', network).session();
  await order.run().catch(() => undefined);
  tokens[name] = await saveSession(order);
}
writeFileSync(join(folder, 'outcome-tokens.json'), `${JSON.stringify(tokens, undefined, 2)}\n`);
process.exit();
