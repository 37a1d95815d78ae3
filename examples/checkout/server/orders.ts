// The handover from a step to the job queue.
import type { Sku } from './catalog.ts';
import { type OrderJob, boss, inTransaction, orderQueue, pool, queryOne } from './database.ts';

export interface Order {
  id: string;
  items: Sku[];
  cents: number;
  payment_method: string;
  payment_intent: string | null;
  /** Goes from 'placed' to 'declined', or through 'paid' to 'shipped'. */
  status: 'placed' | 'declined' | 'paid' | 'shipped';
  /** True if the order's job has used up its retries. `status` tells how far it got. */
  needs_attention: boolean;
}

interface NewOrder {
  items: Sku[];
  cents: number;
  paymentMethod: string;
}

export type OrderSummary = Omit<Order, 'payment_method' | 'payment_intent'>;

/** Keep an order's row at least this long, because only the row recognises a repeated step. */
export const orderRetentionMs = 365 * 24 * 60 * 60_000;

/**
 * Stores an order and its job in one transaction, and returns the order's id. A repeated key returns the first id.
 *
 * The unique column `step_key` deduplicates. A job id would do so only until pg-boss deletes the finished job.
 */
export function placeOrder(stepKey: string, { items, cents, paymentMethod }: NewOrder): Promise<string> {
  return inTransaction(async (client) => {
    const inserted = await client.query(
      `INSERT INTO checkout_orders (step_key, items, cents, payment_method) VALUES ($1, $2, $3, $4)
       ON CONFLICT (step_key) DO NOTHING`,
      [stepKey, items, cents, paymentMethod],
    );
    const { id } = await queryOne<Order>(client, 'SELECT * FROM checkout_orders WHERE step_key = $1', [
      stepKey,
    ]);
    if (inserted.rowCount === 1) {
      const job: OrderJob = { orderId: id };
      await boss.send(orderQueue, job, { db: { executeSql: (sql, values) => client.query(sql, values) } });
    }
    return id;
  });
}

export async function listOrders(ids: string[]): Promise<OrderSummary[]> {
  if (ids.length === 0) return [];
  const { rows } = await pool.query<OrderSummary>(
    'SELECT id, items, cents, status, needs_attention FROM checkout_orders WHERE id = ANY($1) ORDER BY placed_at DESC',
    [ids],
  );
  return rows;
}
