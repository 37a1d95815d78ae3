// Two copies of the library, one of them minified. After SIGTERM its call goes on until the other copy has finished.
import { setTimeout as sleep } from 'node:timers/promises';
import { serve } from 'rserpool/rpc';
import { serveOrders } from '../out/esbuild.mjs';
import { serverOptions } from './network.js';

setInterval(() => undefined, 1_000); // only the signal can end the process
await serve('idle', { ping() {} }, serverOptions(['ping']));
const orders = {
  async work() {
    console.log('busy');
    while (process.listenerCount('SIGTERM') > 1) await sleep(10);
    return 'done';
  },
};
await serveOrders(orders, ['work']);
console.log('ready');
