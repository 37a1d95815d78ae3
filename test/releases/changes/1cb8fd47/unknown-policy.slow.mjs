// A proxy and a subscribed client lack the custom policy of their pool.
import { PoolUser, silent } from 'rserpool';
import { oldestFirst, proxyUrl, startProxy, startRegistrar, webServer } from './shared/operations.mjs';

const { policies, policy } = oldestFirst();
await startRegistrar({ policies });
for (const name of ['a', 'b']) await webServer((_, response) => response.end(name), { policy });
await startProxy();
const user = new PoolUser({ log: silent, subscribe: true });
const [ofProxy, ofClient] = [new Set(), new Set()];
for (let turn = 0; turn < 6; turn++) {
  ofProxy.add(await (await fetch(proxyUrl)).text());
  ofClient.add((await user.resolve('Web'))[0].elementId);
}
console.log('servers used by the proxy:', ofProxy.size, 'by the client:', ofClient.size);
process.exit();
