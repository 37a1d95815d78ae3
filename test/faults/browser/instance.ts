// instance.ts [PORT...]: serves the shop, by a separate `handler` at each port, or else in a pool.
import { once } from 'node:events';
import { createServer } from 'node:http';
import { type Call, CallError, serve } from 'rserpool/rpc';
import { handler, nodeListener } from 'rserpool/rpc/handler';
import { cookieOf, send, Shop } from './shop.ts';

const options = {
  methods: ['view', 'add', 'checkOut', 'ask'],
  maxStateBytes: 500_000,
  async around(call: Call, next: () => Promise<unknown>) {
    if (call.method !== 'view') await send(call, { what: 'hook' });
    if (cookieOf(call, 'login')?.startsWith('expired')) throw new CallError('log-in', 'please log in again');
    return next();
  },
  owner: (call: Call) =>
    cookieOf(call, 'plant') === 'no-owner' ? undefined : cookieOf(call, 'login')?.split('.')[0],
} as const;

const ports = process.argv.slice(2);
if (ports.length === 0) await serve('shop', Shop, { ...options, drainTimeoutMs: 1_000 });
for (const port of ports) {
  const server = createServer(nodeListener(handler(Shop, { ...options, pool: 'shop' })));
  await once(server.listen(Number(port), '127.0.0.1'), 'listening');
}
console.log('{"event":"ready"}');
