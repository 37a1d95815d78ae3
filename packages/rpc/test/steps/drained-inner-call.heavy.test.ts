import { until } from '@rserpool/testkit/until';
import { expect, test } from 'vitest';
import type { Call } from '../../src/index.ts';
import { servedPool } from '../calls-world.ts';

test("a drain that ends a step's call to another pool does not refund the order that the next server ships", async () => {
  const parcels: string[] = [];
  const { pool: carrier } = await servedPool({
    async ship(_: string, { key }: Call): Promise<void> {
      parcels.push(key);
      await until(() => parcels.length > 1); // slower than the drain
    },
  });
  let refundCount = 0;
  class Order {
    async checkOut(_: undefined, call: Call): Promise<string> {
      try {
        await call.step('ship', (parent) => carrier.ship('tea', { parent }));
        return 'shipped';
      } catch {
        await call.step('refund', () => ++refundCount);
        return 'refunded';
      }
    }
  }
  const { pool, replace } = await servedPool(Order, { drainTimeoutMs: 1_000 });
  const bought = pool.session().checkOut();
  await until(() => parcels.length > 0);
  await replace('drain');
  expect([await bought, refundCount, new Set(parcels).size]).toEqual(['shipped', 0, 1]);
});
