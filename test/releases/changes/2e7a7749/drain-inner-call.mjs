// Corrects 0.3.0: a drain looked like a failed inner call, so the old server refunded an order that the new one shipped.
import { start, until } from './shared/calls.mjs';

const parcels = new Set();
const bank = new Map();
let [requests, endedRuns] = [0, 0];
const { pool: carrier } = await start('carrier', {
  async ship(_, { key }) {
    parcels.add(key);
    requests++;
    await until(() => requests > 1); // slower than the drain
  },
});
class Order {
  async checkOut(_, call) {
    bank.set(`charge ${call.key}`, 100);
    try {
      await carrier.ship('tea', { parent: call });
    } catch (error) {
      bank.set(`refund ${call.key}`, -100);
      throw error;
    } finally {
      endedRuns++;
    }
  }
}
const { server, pool } = await start('orders', Order, { drainTimeoutMs: 1_000 });
const bought = pool.session().checkOut();
await until(() => requests > 0);
await start('orders', Order);
await Promise.all([server.drain(), bought, until(() => endedRuns > 1)]);
console.log(`${parcels.size} shipped, ${[...bank.values()].reduce((sum, cents) => sum + cents)} cents paid`);
process.exit();
