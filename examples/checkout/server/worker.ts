// Charges and ships orders. Jobs run at least once, and two runs can overlap, so every effect is idempotent.
import Stripe from 'stripe';
import { type OrderJob, boss, failedOrderQueue, orderQueue, pool, queryOne } from './database.ts';
import { env } from './env.ts';
import type { Order } from './orders.ts';

const requestTimeoutMs = 30_000;
/** For each server. By default pg-boss runs one job at a time, so one slow order would hold up all others. */
const concurrentOrders = 10;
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
  const options = { localConcurrency: concurrentOrders, pollingIntervalSeconds: 0.5 };
  await boss.work<OrderJob>(orderQueue, options, async (jobs) => {
    for (const { data } of jobs) await fulfil(data.orderId);
  });
  await boss.work<OrderJob>(failedOrderQueue, async (jobs) => {
    for (const { data } of jobs) await reportFailure(data.orderId);
  });
}

/** Continues an order from its stored status. If this throws, pg-boss retries the job. */
async function fulfil(orderId: string): Promise<void> {
  let order = await loadOrder(orderId);
  if (order.status === 'placed' && order.payment_intent === null) order = await createIntent(order);
  if (order.status === 'placed' && order.payment_intent !== null)
    order = await advance(order, await charge(order.payment_intent));
  if (order.status === 'paid') {
    await ship(order);
    await advance(order, 'shipped');
  }
}

/**
 * Creates the order's PaymentIntent, or declines the order if Stripe rejects its payment method. Returns the order as it is now.
 *
 * Only a stored intent is ever confirmed, and the first outcome to be stored wins. So a surplus intent charges nothing,
 * and a late run cannot decline an order whose payment method another run has just used.
 */
async function createIntent(order: Order): Promise<Order> {
  const isUndecided = `id = $1 AND status = 'placed' AND payment_intent IS NULL`;
  try {
    const intent = await stripe.paymentIntents.create({
      amount: order.cents,
      currency: 'eur',
      payment_method: order.payment_method,
      automatic_payment_methods: { enabled: true, allow_redirects: 'never' },
      metadata: { order: order.id },
    });
    const sql = `UPDATE checkout_orders SET payment_intent = $2 WHERE ${isUndecided}`;
    await pool.query(sql, [order.id, intent.id]);
  } catch (error) {
    if (!isPaymentMethodError(error)) throw error;
    const sql = `UPDATE checkout_orders SET status = 'declined', needs_attention = false WHERE ${isUndecided}`;
    await pool.query(sql, [order.id]);
  }
  return loadOrder(order.id);
}

/**
 * A PaymentIntent succeeds at most once, so even a retry after days cannot charge again.
 *
 * Do not add an idempotency key of the order here or in `createIntent`. Stripe stores a 500 under its key, and would replay
 * it to every retry. A 500 may also have charged the card, so each run first reads the intent's status.
 */
async function charge(intentId: string): Promise<'paid' | 'declined'> {
  let intent = await stripe.paymentIntents.retrieve(intentId);
  if (intent.status === 'requires_confirmation') {
    try {
      // The customer may have left, so 3-D Secure counts as a decline.
      intent = await stripe.paymentIntents.confirm(intentId, { error_on_requires_action: true });
    } catch (error) {
      if (!isPaymentMethodError(error)) throw error;
      intent = await stripe.paymentIntents.retrieve(intentId); // another run may have used the payment method
      if (intent.status === 'requires_confirmation') return 'declined';
    }
  }
  if (intent.status === 'succeeded') return 'paid';
  if (intent.status === 'requires_payment_method') return 'declined';
  throw new Error(
    `Payment ${intent.id} has the status '${intent.status}'. Check it at Stripe if that persists.`,
  );
}

/** True for a declined card, and for a payment method that is unknown, already used or unsupported. No retry helps then. */
function isPaymentMethodError(error: unknown): boolean {
  if (error instanceof Stripe.errors.StripeCardError) return true;
  if (!(error instanceof Stripe.errors.StripeInvalidRequestError)) return false;
  const { code, param, message } = error;
  if (param === 'payment_method' || code === 'payment_intent_incompatible_payment_method') return true;
  // Some of these errors have no code, such as the one for a payment method that was already used.
  return code ? code.startsWith('payment_method_') : /payment ?method/i.test(message);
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
