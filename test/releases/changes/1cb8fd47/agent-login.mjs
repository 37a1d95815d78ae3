// Corrects 0.2.0: a request without credentials was served under the login of an earlier one.
import { PoolAgent } from '@rserpool/gateway/agent';
import { once } from 'node:events';
import { get } from 'node:http';
import { text } from 'node:stream/consumers';
import { startRegistrar, webServer } from './shared/operations.mjs';

await startRegistrar();
const users = new WeakMap();
await webServer(({ headers, socket }, response) => {
  if (headers.authorization !== undefined) users.set(socket, 'ada');
  response.end(users.get(socket) ?? 'nobody');
});
const agent = new PoolAgent({ pools: { 'web.pool': 'Web' }, connectTimeoutMs: 100_000 });
for (const headers of [{ Authorization: 'Negotiate YWRh' }, {}]) {
  const [response] = await once(get('http://web.pool/', { agent, headers }), 'response');
  console.log(await text(response));
}
process.exit();
