// node half-full-app.mjs REGISTRAR heap|buffer on|off: a handler and a server, with 150 MB of their own data and `memoryBudget`.
// Prints the handler's port.
import { once } from 'node:events';
import { createServer } from 'node:http';
import { serve } from 'rserpool/rpc';
import { handler, nodeListener } from 'rserpool/rpc/handler';

const [registrar, place, budget] = process.argv.slice(2);
globalThis.ownData = Array.from({ length: 150 }, () =>
  place === 'heap' ? new Array(2 ** 17).fill(0.5) : Buffer.alloc(2 ** 20),
);

const gathering = [];
/** Returns only when that many callers are running at once. */
async function gather({ callers }) {
  await new Promise((resolve) => {
    if (gathering.push(resolve) === callers) for (const release of gathering.splice(0)) release();
  });
  return 'served';
}

const service = { methods: ['gather'], key: '7'.repeat(64), memoryBudget: budget === 'on', log() {} };
await serve('imports', { gather }, { ...service, registrars: [registrar], transport: 'tcp' });
const web = createServer(nodeListener(handler({ gather }, { ...service, pool: 'imports' })));
await once(web.listen(0, '127.0.0.1'), 'listening');
console.log(web.address().port);
