import { CallError, handler } from 'rserpool/rpc/handler';
import { z } from 'zod';
import { charge, ship, userOf } from './services.js';

const prices = { tea: 850, cup: 1_200 };
const stepOptions = { timeoutMs: 30_000, retries: 2 };

class Cart {
  items = [];
  revision = undefined;
  lastOrderId = undefined;

  view() {
    const cents = this.items.reduce((sum, sku) => sum + prices[sku], 0);
    return { items: this.items, cents, revision: this.revision, lastOrderId: this.lastOrderId };
  }

  add(sku) {
    this.items.push(sku);
    this.revision = crypto.randomUUID();
    this.lastOrderId = undefined;
  }

  async checkOut({ orderId, revision, cents }, call) {
    if (!call.user) throw new CallError('signed-out', 'Sign in to pay.');
    // Another tab may have changed or paid the cart that the customer sees.
    if (revision !== this.revision || this.items.length === 0)
      throw new CallError('cart-changed', 'Your cart has changed. Please check it.');

    const currentCents = await call.step('quote', () => this.view().cents);
    if (cents !== currentCents)
      throw new CallError('cart-changed', 'The price has changed. Please check it.');

    const order = { orderId, user: call.user, items: this.items, cents };
    await call.step('charge', ({ key }) => charge(order, key), stepOptions);
    await call.step('ship', ({ key }) => ship(order, key), stepOptions);
    this.items = [];
    this.lastOrderId = orderId;
  }
}

export const carts = handler(Cart, {
  pool: 'carts',
  methods: ['view', 'add', 'checkOut'],
  inputs: {
    add: z.enum(Object.keys(prices)),
    checkOut: z.object({ orderId: z.uuid(), revision: z.uuid(), cents: z.int() }),
  },
  maxTokenAgeMs: 30 * 24 * 3_600_000,
  forwardHeaders: ['cookie', 'page-user'],
  async around(call, next) {
    const user = await userOf(call.meta['http.cookie']);
    // A tab that still shows the previous user must not act for the next one.
    if (user && encodeURIComponent(user) === call.meta['http.page-user']) call.user = user;
    return next();
  },
  owner: (call) => call.user,
});
