// A server leaves its pool while a proxy and an agent have connections to it.
import { PoolAgent } from '@rserpool/gateway/agent';
import { once } from 'node:events';
import { get } from 'node:http';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { proxyUrl, startProxy, startRegistrar, webServer } from './shared/operations.mjs';

await startRegistrar();
const leaving = await webServer((_, response) => response.write('endless'));
await startProxy();
const agent = new PoolAgent({ pools: { 'web.pool': 'Web' } });
const responses = await Promise.all(
  [get(proxyUrl), get('http://web.pool/', { agent })].map((sent) =>
    once(
      sent.on('error', () => undefined),
      'response',
    ),
  ),
);
await webServer();
await leaving.deregister();
const fates = responses.map(([response]) =>
  Promise.race([text(response).catch(() => 'cut'), sleep(35_000, 'open')]),
);
console.log(...(await Promise.all(fates)));
process.exit();
