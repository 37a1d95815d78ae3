// Corrects 0.6.0: after two of its servers had crashed, a host got no calls for 30 s.
import { setTimeout as sleep } from 'node:timers/promises';
import { connect, serve } from 'rserpool/rpc';
import { startRegistrar } from './shared/pool.mjs';

const network = await startRegistrar({ checkAddresses: false });
const options = { ...network, methods: ['who'], key: 'ab'.repeat(32), policy: { name: 'round-robin' } };
const start = (name, host) => serve('names', { who: () => name }, { ...options, listen: `${host}:0` });
const victims = [await start('a1', '127.0.0.2'), await start('a2', '127.0.0.2')];
await start('a3', '127.0.0.2');
await start('b1', '127.0.0.3');
const names = connect('names', network);
const seen = new Set();
while (seen.size < 4) seen.add(await names.who());

await Promise.all(victims.map((victim) => victim.abort()));
await sleep(1_500);
seen.clear();
for (let count = 0; count < 100; count++) seen.add(await names.who());
console.log([...seen].sort().join(' '));
process.exit();
