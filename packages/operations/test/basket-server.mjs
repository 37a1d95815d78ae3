import { serve } from 'rserpool/rpc';

class Basket {
  items = 0;

  add(_input, call) {
    return { items: ++this.items, pid: process.pid, caller: call.identity };
  }
}

await serve('baskets', Basket, { methods: ['add'] });
console.log('ready');
