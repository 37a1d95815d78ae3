// The cart and its route. The browser holds the cart, encrypted with RSERPOOL_KEY. Only orders are in the database.
import { type Call, CallError, handler } from 'rserpool/handler';
import { z } from 'zod';
import { type Sku, skus } from './catalog.ts';
import { type OrderSummary, listOrders, orderRetentionMs, placeOrder } from './orders.ts';

const checkout = z.object({ revision: z.int(), paymentMethod: z.string().regex(/^pm_\w{1,250}$/) });
export type Checkout = z.infer<typeof checkout>;

export interface CartView {
  items: Sku[];
  revision: number;
  orders: OrderSummary[];
}

export class Cart {
  items: Sku[] = [];
  /** Counts additions. A checkout names the revision that the customer saw, so it never buys items added later. */
  revision = 0;
  /** The customer's latest orders, newest first. */
  orderIds: string[] = [];

  add(items: Sku[]): void {
    this.items.push(...items);
    this.revision++;
  }

  async view(): Promise<CartView> {
    return { items: this.items, revision: this.revision, orders: await listOrders(this.orderIds) };
  }

  /** Hands the order to the job queue, which charges and ships it even if the customer leaves. */
  async checkOut({ revision, paymentMethod }: Checkout, call: Call): Promise<void> {
    if (this.items.length === 0) throw new CallError('empty-cart', 'Your cart is empty.');
    if (revision !== this.revision)
      throw new CallError('cart-changed', 'Your cart has changed. Check it, and pay again.');
    const orderId = await call.step('place order', ({ key }) => placeOrder(key, this.items, paymentMethod), {
      retries: 3,
      timeoutMs: 5_000,
      keyTtlMs: orderRetentionMs,
    });
    this.orderIds = [orderId, ...this.orderIds].slice(0, 20);
    this.items = [];
  }
}

export const route = handler(Cart, {
  pool: 'carts',
  methods: ['add', 'view', 'checkOut'],
  inputs: { add: z.array(z.enum(skus)), checkOut: checkout },
  // The steps of an interrupted run reject, so a `finally` around them can release what it holds.
  unwind: true,
});
