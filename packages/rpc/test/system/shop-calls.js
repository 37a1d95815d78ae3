// Calls of `serve` and `connect`, for a capture: three, a stream of two items, and one that fails.
import { connect, serve } from 'rserpool/rpc';

class Cart {
  items = [];
  add(item) {
    return this.items.push(item);
  }
  async *list() {
    yield* this.items.slice(1);
  }
  pay() {
    throw new Error('no money');
  }
}

const server = await serve('carts', Cart, {
  methods: ['add', 'list', 'pay'],
  key: 'ab'.repeat(32),
  labels: { zone: 'süd' },
});
const carts = connect('carts');
const cart = carts.session();
for (const item of ['tea', 'Käse', 'x'.repeat(40_000)]) await cart.add(item);
for await (const item of cart.list()) console.log(item.length);
await cart.pay().catch(() => undefined);
await carts.close();
await server.drain();
