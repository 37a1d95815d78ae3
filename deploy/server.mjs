// The server that the other files here start: put yours in its place.
import { serve } from 'rserpool';

class Order {
  apples = 0;

  add({ apples }) {
    this.apples += apples;
    return this.apples;
  }
}

const server = await serve('orders', Order, { methods: ['add'] });
console.log(`serving orders at ${server.address}`);
