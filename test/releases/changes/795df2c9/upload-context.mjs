// Corrects 0.4.0: every upload was read in the async context of the client's first caller.
import { AsyncLocalStorage } from 'node:async_hooks';
import { text } from 'node:stream/consumers';
import { connect, Registrar, serve } from 'rserpool';

const tenant = new AsyncLocalStorage();
await Registrar.start();
await serve(
  'exports',
  { put: (parts) => text(parts) },
  { strict: true, methods: ['put'], timeoutMs: 60_000 },
);
const exports = connect('exports', { timeoutMs: 60_000, silenceTimeoutMs: 60_000 });

async function* rows() {
  yield `rows of ${tenant.getStore()}`;
}

for (const name of ['A', 'B'])
  console.log(`${name} uploads the ${await tenant.run(name, () => exports.put(rows()))}`);
process.exit();
