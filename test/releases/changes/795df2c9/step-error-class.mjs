// Corrects 0.4.0: a step's error lost its subclass and its fields.
import { CallError } from 'rserpool';
import { testPool } from 'rserpool/testing';

class SoldOut extends CallError {
  sku = 'tea';
}
class Order {
  async buy(_, call) {
    const error = await call
      .step('ship', () => Promise.reject(new SoldOut('sold-out', '')))
      .catch((thrown) => thrown);
    return [error instanceof SoldOut, error.sku].join();
  }
}
const pool = await testPool(Order, {
  strict: true,
  methods: ['buy'],
  log() {},
  client: { timeoutMs: 60_000, silenceTimeoutMs: 60_000 },
});
const order = pool.session();
console.log(await order.buy());
await pool.close();
