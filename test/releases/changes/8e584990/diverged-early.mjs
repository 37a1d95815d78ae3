// Corrects 0.6.0: after a failover, a stream with other items silently discarded as many as its reader already had.
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { silent } from 'rserpool/rpc';
import { testPool } from 'rserpool/rpc/testing';

let runs = 0;
let discarded = 0;
const feed = {
  async *events(_, { signal }) {
    const run = ++runs;
    for (let count = 0; count < 40; count++) {
      if (run > 1) discarded++;
      yield `event ${count} of run ${run}`;
      await sleep(1);
    }
    if (!signal.aborted) await once(signal, 'abort');
  },
};
const pool = await testPool(feed, { methods: ['events'], log: silent });
try {
  for await (const event of pool.events()) if (event === 'event 39 of run 1') await pool.crashServers();
} catch (error) {
  console.log(`${error.code} after ${discarded} discarded events`);
}
await pool.close();
