// Corrects 0.4.0: a step whose result could not be serialised ran again.
import { testPool } from 'rserpool/testing';

class Order {
  async buy(_, call) {
    await call.step('mail', () => (console.log('mail'), new Response()));
    return 'sent';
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
);
await pool.close();
