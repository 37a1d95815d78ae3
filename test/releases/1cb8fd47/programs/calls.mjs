// What 0.2.0 added to calls: values beyond JSON, tokens, context, schemas, uploads, keys, and streams as transactions.
import { inspect } from 'node:util';
import { saveSession } from 'rserpool';
import { testPool } from 'rserpool/testing';

const show = (value) => console.log(inspect(value, { depth: null }));
const showError = ({ code, data }) => show({ code, data });

class Cart {
  items = new Map();
  note = 'none';
  reads = 0;

  add({ item, at }, { context }) {
    this.items.set(item, { at, cents: context.prices[item] });
    return this.items;
  }

  update(change) {
    Object.assign(this, change);
    return { note: this.note, isShared: this.billing === this.shipping };
  }

  async *list() {
    this.reads++;
    yield* this.items.keys();
  }

  async weigh({ parts }) {
    let bytes = 0;
    for await (const part of parts) bytes += part.length;
    return { bytes, reads: this.reads };
  }

  pay(_, { key }) {
    return key;
  }
}

const validate = (value) => (value.item in prices ? { value } : { issues: [{ message: 'unknown item' }] });
const prices = { tea: 350n, jam: 420n };
const carts = await testPool(Cart, {
  moveAfterEachCall: true,
  context: { prices },
  inputs: { add: { '~standard': { version: 1, vendor: 'own', validate } } },
});
const cart = carts.session();
await cart.add({ item: 'tea', at: new Date(0) });
const token = await saveSession(cart);
await carts.crashServers();
show(await cart.add({ item: 'jam', at: NaN }));
await cart.add({ item: 'ham' }).catch(showError);
const home = { city: 'Oslo' };
show(await cart.update({ note: undefined, billing: home, shipping: home }));
for await (const item of cart.list()) show(item);

async function* parts() {
  yield* [Buffer.alloc(3), Buffer.alloc(4)];
}
show(await cart.weigh({ parts: parts() }));
show(await cart.pay({ cents: 770 }, { key: 'order 1' }));
for await (const item of carts.session({ from: token }).list()) show(item);
await carts
  .session({ from: `${token.slice(0, -8)}AAAAAAAA` })
  .pay()
  .catch(showError);
await carts.close();
