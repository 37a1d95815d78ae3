import { serve } from 'rserpool/rpc';

export class Order {
  apples = 0;

  add({ apples }: { apples: number }): number {
    this.apples += apples;
    return this.apples;
  }
}

await serve('orders', Order, { methods: ['add'], key: 'ab'.repeat(32) });
