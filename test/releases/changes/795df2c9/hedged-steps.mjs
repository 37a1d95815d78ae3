// Corrects 0.4.0: a hedged call was reported as unfinished and then completed, so repeating it charged twice.
import { testPool } from 'rserpool/testing';

let shipAttempts = 0;
class Shop {
  orders = 0;
  async pay(_, call) {
    await call.step('charge', () => console.log('charge'));
    await call.step('ship', () => {
      if (++shipAttempts === 1) throw new Error('503');
    });
    return ++this.orders;
  }
}
const around = (_, next) => Promise.race([next(), next()]);
const pool = await testPool(Shop, {
  strict: true,
  methods: ['pay'],
  log() {},
  client: { around, timeoutMs: 60_000, silenceTimeoutMs: 60_000 },
});
const shop = pool.session();
console.log('orders:', await shop.pay().catch(() => shop.pay()));
await pool.close();
