// A server of the pool Orders, whose sessions count apples: options as JSON in the first argument. Prints a line of JSON when it serves, and
// when a slow call begins. It leaves on SIGTERM.
import { serve } from 'rserpool/rpc';

class Order {
  apples = 0;

  async add({ apples, forMs = 0 }) {
    this.apples += apples;
    if (forMs > 0) console.log(JSON.stringify({ works: forMs }));
    await new Promise((resolve) => setTimeout(resolve, forMs));
    return { apples: this.apples, pid: process.pid };
  }
}

const options = JSON.parse(process.argv[2] ?? '{}');
const { id } = await serve('Orders', Order, { methods: ['add'], key: 'ab'.repeat(32), ...options });
console.log(JSON.stringify({ serves: id }));
