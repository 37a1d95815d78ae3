// The connection pool, the orders table and the job queues.
import { Pool, type PoolClient } from 'pg';
import { PgBoss } from 'pg-boss';
import { env } from './env.ts';

export const orderQueue = 'orders';
/** The dead letter queue: pg-boss moves a job here after its last retry. */
export const failedOrderQueue = 'failed-orders';

export interface OrderJob {
  orderId: string;
}

// Without these limits, a connection that falls silent in a database failover would block its query for ever.
const connection = {
  connectionString: env.DATABASE_URL,
  connectionTimeoutMillis: 10_000,
  query_timeout: 30_000,
};

export const pool = new Pool(connection);
// An 'error' event without a listener would end the process. Each client logs its own, whether idle or in use.
pool.on('connect', (client) => client.on('error', console.error));
pool.on('error', () => undefined);

export const boss = new PgBoss({
  ...connection,
  schedule: false,
  // How often pg-boss looks for the jobs of dead workers. Its default is a minute.
  superviseIntervalSeconds: 2,
  monitorIntervalSeconds: 1,
});
boss.on('error', console.error);

export async function prepareDatabase(): Promise<void> {
  await pool.query(`
    SELECT pg_advisory_xact_lock(hashtext('checkout_orders')); -- servers may start at the same time
    -- Ends a query whose client has timed out. Otherwise retries would pile up behind a lock, and use up the connections.
    ALTER ROLE CURRENT_USER SET client_connection_check_interval = '1s';
    CREATE TABLE IF NOT EXISTS checkout_orders (
      id              uuid PRIMARY KEY DEFAULT gen_random_uuid(),
      step_key        text NOT NULL UNIQUE,
      items           text[] NOT NULL,
      cents           integer NOT NULL,
      payment_method  text NOT NULL,
      payment_intent  text,
      status          text NOT NULL DEFAULT 'placed',
      needs_attention boolean NOT NULL DEFAULT false,
      placed_at       timestamptz NOT NULL DEFAULT now()
    )`);
  await boss.start();
  await boss.createQueue(failedOrderQueue);
  await boss.createQueue(orderQueue, {
    retryLimit: 12,
    retryDelay: 1,
    retryBackoff: true,
    heartbeatSeconds: 10,
    deadLetter: failedOrderQueue,
  });
}

export async function inTransaction<T>(work: (client: PoolClient) => Promise<T>): Promise<T> {
  const client = await pool.connect();
  try {
    await client.query('BEGIN');
    const result = await work(client);
    await client.query('COMMIT');
    client.release();
    return result;
  } catch (error) {
    client.release(true); // closes the connection, which rolls back
    throw error;
  }
}

export async function queryOne<Row extends object>(
  db: Pool | PoolClient,
  sql: string,
  values: unknown[],
): Promise<Row> {
  const [row] = (await db.query<Row>(sql, values)).rows;
  if (row === undefined) throw new Error(`Expected a row from: ${sql}`);
  return row;
}
