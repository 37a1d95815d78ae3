// Charges and ships orders. Jobs run at least once, and two runs can overlap, so every effect is idempotent.
import Stripe from 'stripe';
import { type OrderJob, boss, failedOrderQueue, orderQueue, pool, queryOne } from './database.ts';
import { env } from './env.ts';
import type { Order } from './orders.ts';

const requestTimeoutMs = 30_000;
const stripeUrl = new URL(env.STRIPE_URL);
const stripe = new Stripe(env.STRIPE_SECRET_KEY, {
  protocol: stripeUrl.protocol === 'http:' ? 'http' : 'https',
  host: stripeUrl.hostname,
  port: stripeUrl.port || undefined,
  timeout: requestTimeoutMs,
  maxNetworkRetries: 0, // the queue retries
  telemetry: false,
});

export async function startWorker(): Promise<void> {
  await boss.work<OrderJob>(orderQueue, { pollingIntervalSeconds: 0.5 }, async (jobs) => {
    for (const { data } of jobs) await fulfil(data.orderId);
  });
  await boss.work<OrderJob>(failedOrderQueue, async (jobs) => {
    for (const { data } of jobs) await reportFailure(data.orderId);
  });
}

/** Continues an order from its stored status. If this throws, pg-boss retries the job. */
async function fulfil(orderId: string): Promise<void> {
  let order = await loadOrder(orderId);
  if (order.status === 'placed') order = await advance(order, await charge(order));
  if (order.status === 'paid') {
    await ship(order);
    await advance(order, 'shipped');
  }
}

/**
 * Stripe may forget an idempotency key after 24 hours, but a PaymentIntent succeeds at most once.
 * So the intent is stored before it is confirmed, and even a retry after days cannot charge again.
 */
async function charge(order: Order): Promise<'paid' | 'declined'> {
  let intent = await stripe.paymentIntents.retrieve(order.payment_intent ?? (await createIntent(order)));
  if (intent.status === 'requires_confirmation') {
    try {
      intent = await stripe.paymentIntents.confirm(
        intent.id,
        { error_on_requires_action: true }, // the customer may have left, so 3-D Secure counts as a decline
        { idempotencyKey: `${order.id}:confirm` },
      );
    } catch (error) {
      if (error instanceof Stripe.errors.StripeCardError) return 'declined';
      throw error;
    }
  }
  if (intent.status === 'succeeded') return 'paid';
  if (intent.status === 'requires_payment_method') return 'declined';
  throw new Error(
    `Payment ${intent.id} has the status '${intent.status}'. Check it at Stripe if that persists.`,
  );
}

/** Returns the id of the order's PaymentIntent. If two runs create different ones, the first stored id wins. */
async function createIntent(order: Order): Promise<string> {
  const intent = await stripe.paymentIntents.create(
    {
      amount: order.cents,
      currency: 'eur',
      payment_method: order.payment_method,
      automatic_payment_methods: { enabled: true, allow_redirects: 'never' },
      metadata: { order: order.id },
    },
    { idempotencyKey: `${order.id}:create` },
  );
  const stored = await queryOne<{ payment_intent: string }>(
    pool,
    'UPDATE checkout_orders SET payment_intent = coalesce(payment_intent, $2) WHERE id = $1 RETURNING payment_intent',
    [order.id, intent.id],
  );
  return stored.payment_intent;
}

async function ship(order: Order): Promise<void> {
  const response = await fetch(`${env.WAREHOUSE_URL}/parcels`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', 'idempotency-key': order.id },
    body: JSON.stringify({ items: order.items }),
    signal: AbortSignal.timeout(requestTimeoutMs),
  });
  const body = await response.text();
  if (!response.ok) throw new Error(`The warehouse answered ${response.status}: ${body}`);
}

function loadOrder(id: string): Promise<Order> {
  return queryOne<Order>(pool, 'SELECT * FROM checkout_orders WHERE id = $1', [id]);
}

/** Sets the status, unless another run has changed it already. Returns the order as it is now. */
async function advance(order: Order, status: Order['status']): Promise<Order> {
  const sql = 'UPDATE checkout_orders SET status = $3, needs_attention = false WHERE id = $1 AND status = $2';
  await pool.query(sql, [order.id, order.status, status]);
  return loadOrder(order.id);
}

async function reportFailure(orderId: string): Promise<void> {
  const { rowCount } = await pool.query(
    `UPDATE checkout_orders SET needs_attention = true WHERE id = $1 AND status IN ('placed', 'paid')`,
    [orderId],
  );
  if (rowCount === 1)
    console.error(
      `Order ${orderId} has used up its retries. Fix the error in pgboss.job.output, and send its job again.`,
    );
}
