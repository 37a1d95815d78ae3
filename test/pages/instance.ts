// instance.ts released|rpc [PORT...]: serves the shop with these entry points, by a separate `handler` at each port, or else in a pool.
import { once } from 'node:events';
import { createServer } from 'node:http';
import { CallError, serve } from 'rserpool';
import type { Call } from 'rserpool';
import { handler, nodeListener } from 'rserpool/handler';
import * as rpc from 'rserpool/rpc';
import { handler as rpcHandler } from 'rserpool/rpc/handler';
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

const inPool = { ...options, drainTimeoutMs: 1_000 };
const inRoute = { ...options, pool: 'shop' };
const entryPoints = {
  released: {
    serve: () => serve('shop', Shop, { ...inPool, strict: true }),
    // With `unwind`, released pages resend their calls to these instances. Without, they search for the pool's gateways.
    handler: () => handler(Shop, { ...inRoute, unwind: true }),
  },
  rpc: { serve: () => rpc.serve('shop', Shop, inPool), handler: () => rpcHandler(Shop, inRoute) },
};

const [name, ...ports] = process.argv.slice(2);
const entry = entryPoints[name as keyof typeof entryPoints];
if (ports.length === 0) await entry.serve();
for (const port of ports) {
  const server = createServer(nodeListener(entry.handler()));
  await once(server.listen(Number(port), '127.0.0.1'), 'listening');
}
console.log('{"event":"ready"}');
