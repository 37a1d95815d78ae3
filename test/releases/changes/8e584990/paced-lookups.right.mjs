// Asks often for an empty pool: errors keep their code, a new server is visible at once, and every waiting call runs exactly once.
import { setTimeout as sleep } from 'node:timers/promises';
import { PoolUser, Registrar } from 'rserpool';
import { connect, serve } from 'rserpool/rpc';

const log = () => {};
const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0', log });
const common = { registrars: [registrar.asapAddress], log };
const client = connect('late', { ...common, timeoutMs: 60_000 });
const user = new PoolUser(common);

const calls = [];
const codes = new Set();
for (let n = 0; n < 60; n++) {
  calls.push(client.double({ n }));
  codes.add(await user.openSession('late').catch((error) => error.code));
  await sleep(5); // Simultaneous calls would share a lookup.
}
console.log('sessions without a server:', [...codes].join());

const controller = new AbortController();
const cancelled = client.double({ n: -1 }, { signal: controller.signal }).catch((error) => error.code);
await sleep(5);
controller.abort();
console.log('cancelled call:', await cancelled);

const runs = [];
function double({ n }) {
  runs.push(n);
  return 2 * n;
}
const server = await serve('late', { double }, { ...common, methods: ['double'] });
console.log('servers right after the start:', (await user.resolve('late')).length);
console.log('right results:', (await Promise.all(calls)).filter((result, n) => result === 2 * n).length);
console.log('runs:', runs.length, 'cancelled call ran:', runs.includes(-1));

await client.close();
await user.close();
await server.drain();
await registrar.stop();
