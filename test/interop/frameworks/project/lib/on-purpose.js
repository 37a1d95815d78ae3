// Ways to start several servers of one pool that look like a reload, and are none.
import { setTimeout as sleep } from 'node:timers/promises';
import { serve } from 'rserpool/rpc';
import { serverOptions } from './network.js';

export const servers = [];
export const add = async () => servers.push(await serve('several', { ping() {} }, serverOptions(['ping'])));

for (let count = 0; count < 2; count++) {
  await add();
  await sleep(1);
}
for (let count = 0; count < 2; count++) await sleep(1).then(add);
