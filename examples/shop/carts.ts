// The cart service. It stores nothing: each cart is in its visitor's HTTP cookie.
import { CallError, connect, serve } from 'rserpool/rpc';
import type { Call } from 'rserpool/rpc';
import type { payments } from './payments.ts';

const context = {
  payments: connect<typeof payments>('payments'),
  prices: new Map([
    ['tea', 450n],
    ['mug', 900n],
  ]),
};

function quote(items: ReadonlyMap<string, number>, prices: ReadonlyMap<string, bigint>): bigint {
  return [...items].reduce((cents, [sku, count]) => cents + BigInt(count) * (prices.get(sku) ?? 0n), 0n);
}

export class Cart {
  items = new Map<string, number>();
  couponCents: bigint | undefined = 100n;

  add(sku: string, call: Call<typeof context>): Map<string, number> {
    if (!call.context.prices.has(sku)) throw new CallError('unknown-sku', 'we do not sell that');
    return this.items.set(sku, (this.items.get(sku) ?? 0) + 1);
  }

  async checkOut(_: undefined, call: Call<typeof context>): Promise<string> {
    if (this.items.size === 0) throw new CallError('empty', 'the cart is empty');
    // The next server may have other prices, so the quote is a step.
    const totalCents = await call.step('quote', () => quote(this.items, call.context.prices));
    const cents = totalCents - (this.couponCents ?? 0n);
    // With `parent`, the charge has the same key however often this step runs.
    const receipt = await call.step('charge', (step) =>
      call.context.payments.charge(cents, { parent: step }),
    );
    this.items.clear();
    this.couponCents = undefined;
    return receipt;
  }
}

await serve('carts', Cart, {
  methods: ['add', 'checkOut'],
  context,
  maxTokenAgeMs: 86_400_000,
});
process.send?.('ready');
