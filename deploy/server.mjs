// The server that the other files here start: put yours in its place.
import { setTimeout as sleep } from 'node:timers/promises';
import { serve } from 'rserpool/rpc';

class Order {
  apples = 0;

  add({ apples }) {
    this.apples += apples;
    return this.apples;
  }

  async *track({ steps }, { received }) {
    for (let step = received; step < steps; step++) yield await sleep(200, step);
  }
}

const server = await serve('orders', Order, {
  methods: ['add', 'track'],
  maxConcurrentCalls: 100, // write how many your database takes at once; further calls wait, or go to another server
});
console.log(`serving orders at ${server.address}`);
