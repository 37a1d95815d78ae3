// Corrects 0.6.0: each call that waited for an empty pool polled the registrar by itself.
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from 'rserpool/rpc';
import { startRegistrar } from './shared/pool.mjs';

const prices = connect('prices', await startRegistrar({ probes: '127.0.0.1:9090' }));
const startMs = performance.now();
for (let count = 0; count < 300; count++) {
  prices.get().catch(() => undefined);
  await sleep(5);
}
const metrics = await (await fetch('http://127.0.0.1:9090/metrics')).text();
const lookups = Number(/^rserpool_registrar_resolutions_total\S* (\d+)/m.exec(metrics)[1]);
const seconds = (performance.now() - startMs) / 1_000;
console.log(lookups <= 30 + 15 * seconds ? 'paced' : 'flooded');
process.exit();
