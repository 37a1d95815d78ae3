// The cart service. It stores nothing: each cart is in its visitor's HTTP cookie.
import { CallError, connect, serve } from 'rserpool';
import type { Call } from 'rserpool';
import type { payments } from './payments.ts';

const context = {
  payments: connect<typeof payments>('payments'),
  prices: new Map([
    ['tea', 450n],
    ['mug', 900n],
  ]),
};

export class Cart {
  items = new Map<string, number>();
  couponCents: bigint | undefined = 100n;

  add(sku: string, call: Call<typeof context>): Map<string, number> {
    if (!call.context.prices.has(sku)) throw new CallError('unknown-sku', 'we do not sell that');
    return this.items.set(sku, (this.items.get(sku) ?? 0) + 1);
  }

  async checkOut(_: undefined, call: Call<typeof context>): Promise<string> {
    if (this.items.size === 0) throw new CallError('empty', 'the cart is empty');
    let cents = -(this.couponCents ?? 0n);
    for (const [sku, count] of this.items) cents += BigInt(count) * (call.context.prices.get(sku) ?? 0n);
    this.items.clear();
    this.couponCents = undefined;
    // With `parent`, the charge has the same key however often this handler runs.
    return call.context.payments.charge(cents, { parent: call });
  }
}

await serve('carts', Cart, { methods: ['add', 'checkOut'], context, maxTokenAgeMs: 86_400_000 });
process.send?.('ready');
