// Corrects 0.6.0: requests kept failing among silent servers, although another server worked.
import { execFileSync } from 'node:child_process';
import { createServer, get } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { PoolElement } from 'rserpool';
import { PoolAgent } from '@rserpool/gateway/agent';
import { startRegistrar } from './shared/pool.mjs';

const network = await startRegistrar();
const register = (port, zone) =>
  PoolElement.register({ ...network, pool: 'Web', service: `tcp://127.0.0.1:${port}`, labels: { zone } });
execFileSync('nft', [
  'table inet t { chain in { type filter hook input priority 0; tcp dport 7000-7019 drop; }; }',
]);
for (let port = 7000; port < 7020; port++) await register(port, 'a');
createServer((_request, response) => response.end()).listen(7100, '127.0.0.1');
await register(7100, 'b');

const agent = new PoolAgent({ ...network, pools: { 'web.pool': 'Web' }, preferLabels: { zone: 'a' } });
const ask = () =>
  new Promise((resolve) => {
    const request = get('http://web.pool/', { agent }, (response) => resolve(response.resume().statusCode));
    request.on('error', (error) => resolve(error.code));
  });
console.log(await ask());
await sleep(5_000);
console.log(await ask());
process.exit();
