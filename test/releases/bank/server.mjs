// node server.mjs BANK_URL POOL...: shops charge through the pool `payments`, which hands the idempotency key to the bank.
import { connect, serve } from 'rserpool';

const [bank, ...pools] = process.argv.slice(2);
const payments = connect('payments', { timeoutMs: 60_000 });
// The properties are out of alphabetical order, where the releases' keys differ.
const charge = (order, item, parent) =>
  payments.charge({ purpose: `${order}/${item}`, cents: 5 }, { parent, meta: { shop: String(process.pid) } });

const shop = {
  async pay({ order, count }, call) {
    const receipts = [];
    for (let item = 0; item < count; item++) receipts.push(await charge(order, item, call));
    return receipts;
  },
  async *skipping({ order, count }, call) {
    for (let item = call.received; item < count; item++) yield await charge(order, item, call);
  },
  async *repeating({ order, count }, call) {
    for (let item = 0; item < count; item++) yield await charge(order, item, call);
  },
};

class Cart {
  orders = 0;
  paid = 0;

  begin() {
    this.paid = 0;
    return ++this.orders;
  }
  async *checkpoints({ order, count }, call) {
    await call.checkpoint();
    while (this.paid < count) {
      const receipt = await charge(order, this.paid, call);
      this.paid++;
      yield receipt;
      await call.checkpoint();
    }
  }
}
Object.assign(Cart.prototype, shop);

const handlers = {
  shop,
  carts: Cart,
  payments: {
    charge: async ({ purpose }, { key, meta }) =>
      (await fetch(`${bank}?${new URLSearchParams({ purpose, key, shop: meta.shop })}`)).text(),
  },
};
for (const pool of pools) await serve(pool, handlers[pool], { drainTimeoutMs: 2_000 });
console.log('{"event":"ready"}');
