// The cart and its route. The browser holds the cart, encrypted with RSERPOOL_KEY. Only orders are in the database.
import { type Call, CallError, handler } from 'rserpool/rpc/handler';
import { z } from 'zod';
import { type Catalog, type Sku, catalog, skus, totalCents } from './catalog.ts';
import { type OrderSummary, listOrders, orderRetentionMs, placeOrder } from './orders.ts';

/** `revision` and `cents` are those of the view that the customer saw. */
const checkout = z.object({
  revision: z.uuid(),
  cents: z.int(),
  paymentMethod: z.string().regex(/^pm_\w{1,250}$/),
});
export type Checkout = z.infer<typeof checkout>;

export interface CartView {
  catalog: Catalog;
  items: Sku[];
  cents: number;
  revision: string;
  orders: OrderSummary[];
}

export class Cart {
  items: Sku[] = [];
  /** Identifies these items. It is random, because a counter would start again when the session is replaced. */
  revision = '';
  /** The customer's latest orders, newest first. */
  orderIds: string[] = [];

  add(items: Sku[]): void {
    this.items.push(...items);
    this.revision = crypto.randomUUID();
  }

  async view(): Promise<CartView> {
    const { items, revision } = this;
    return { catalog, items, cents: totalCents(items), revision, orders: await listOrders(this.orderIds) };
  }

  /** Hands the order to the job queue, which charges and ships it even if the customer leaves. */
  async checkOut({ revision, cents, paymentMethod }: Checkout, call: Call): Promise<void> {
    if (this.items.length === 0) throw new CallError('empty-cart', 'Your cart is empty.');
    if (revision !== this.revision)
      throw new CallError('cart-changed', 'Your cart has changed. Check it, and pay again.');
    // The price is read in a step, so that a deploy cannot make a resumed checkout reject an order that is already placed.
    const currentCents = await call.step('quote', () => totalCents(this.items));
    if (cents !== currentCents)
      throw new CallError('cart-changed', 'The price has changed. Check it, and pay again.');

    const order = { items: this.items, cents, paymentMethod };
    const orderId = await call.step('place order', ({ key }) => placeOrder(key, order), {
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
});
