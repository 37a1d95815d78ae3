// Handlers, a server and a gateway on one heap. The first argument is a registrar's address. Prints its ports as JSON.
import { once } from 'node:events';
import { createServer } from 'node:http';
import { setTimeout } from 'node:timers/promises';
import { FollowedPool, GatewayMetrics, startHttpApi } from '@rserpool/gateway';
import { serve } from 'rserpool/rpc';
import { handler, nodeListener } from 'rserpool/rpc/handler';

const gathering = [];

class Counter {
  calls = 0;
  /** Changes the state, so that the input also goes into the session's history. */
  async count(input) {
    this.calls++;
    await setTimeout(50);
    return input.length;
  }
  /** Returns only when that many callers are running at once. */
  async gather({ callers, rows }) {
    await new Promise((resolve) => {
      if (gathering.push(resolve) === callers) for (const release of gathering.splice(0)) release();
    });
    return rows.length;
  }
  async upload(parts) {
    let length = 0;
    for await (const part of parts) length += await this.count(part);
    return length;
  }
}

const host = '127.0.0.1';
const log = () => undefined;
const service = { methods: ['count', 'gather', 'upload'], key: '7'.repeat(64), log };
const client = { registrars: [process.argv[2]], transport: 'tcp', log };

const routes = Array.from({ length: 4 }, () =>
  nodeListener(handler(Counter, { ...service, pool: 'counters' })),
);
const stateless = nodeListener(handler(new Counter(), { ...service, pool: 'lengths' }));
let requests = 0;
const web = createServer({ keepAliveTimeout: 600_000 }, (request, response) =>
  (request.url.startsWith('/stateless') ? stateless : routes[requests++ % routes.length])(request, response),
);
await once(web.listen(0, host), 'listening');

await serve('counters', Counter, { ...service, ...client });
await serve('lengths', new Counter(), { ...service, ...client });
const pools = [new FollowedPool('counters', client)];
const gateway = await startHttpApi(pools, {
  listen: { host, port: 0 },
  maxConnections: 1_000,
  timeoutMs: 600_000,
  log,
  metrics: new GatewayMetrics(pools),
  calling: { ...client, timeoutMs: 600_000, silenceTimeoutMs: 600_000 },
});
console.log(
  JSON.stringify({ handlerPort: web.address().port, gatewayPort: Number(gateway.address.split(':').at(-1)) }),
);
