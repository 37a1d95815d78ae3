// node server.mjs BANK_URL POOL...: shops charge through the pool `payments`, which passes the idempotency key to the bank.
import { connect, serve } from 'rserpool/rpc';

const [bank, ...pools] = process.argv.slice(2);
const payments = connect('payments', { timeoutMs: 60_000 });
const charge = (order, item, options) =>
  payments.charge(
    { purpose: `${order}/${item}`, cents: 5 },
    { ...options, meta: { shop: String(process.pid) } },
  );

const shop = {
  async pay({ order, count }, call) {
    const receipts = [];
    for (let item = 0; item < count; item++)
      receipts.push(await call.step(`charge ${item}`, (parent) => charge(order, item, { parent })));
    return receipts;
  },
  async *stepping({ order, count }, call) {
    for (let item = 0; item < count; item++)
      yield await call.step(`charge ${item}`, (parent) => charge(order, item, { parent }));
  },
  async *repeating({ order, count }, call) {
    for (let item = 0; item < count; item++) yield await charge(order, item, { key: `${call.key}/${item}` });
  },
};

class Cart {
  orders = 0;

  begin() {
    return ++this.orders;
  }
}
Object.assign(Cart.prototype, shop);

const bankClient = {
  charge: async ({ purpose }, { key, meta }) =>
    (await fetch(`${bank}?${new URLSearchParams({ purpose, key, shop: meta.shop })}`)).text(),
};
const services = {
  shop: { handlers: shop, methods: Object.keys(shop) },
  carts: { handlers: Cart, methods: ['begin', ...Object.keys(shop)] },
  payments: { handlers: bankClient, methods: ['charge'] },
};
for (const pool of pools) {
  const { handlers, methods } = services[pool];
  await serve(pool, handlers, { methods, drainTimeoutMs: 2_000 });
}
console.log('{"event":"ready"}');
