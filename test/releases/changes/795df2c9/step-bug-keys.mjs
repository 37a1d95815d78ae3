// Corrects 0.4.0: a TypeError after a charge gave the next try a new idempotency key.
import { testPool } from 'rserpool/testing';

const keys = new Set();
class Order {
  async buy(address, call) {
    await call.step('charge', ({ key }) => void keys.add(key));
    return address.city;
  }
}
const pool = await testPool(Order, {
  strict: true,
  methods: ['buy'],
  log() {},
  client: { timeoutMs: 60_000, silenceTimeoutMs: 60_000 },
});
const order = pool.session();
console.log(
  await order
    .buy()
    .catch(() => order.buy())
    .catch((error) => error.code),
  'keys:',
  keys.size,
);
await pool.close();
