// HAProxy before a steady pool that is too large for a UDP answer, while another program looks the pool up.
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { whyNoNetworks } from '@rserpool/testkit/lan';
import { lacks, missingProgram } from '@rserpool/testkit/needs';
import { expect, onTestFinished, test } from 'vitest';
import { DnsPools, ipv4 } from './dns-pools.ts';
import { block } from './manual.ts';

const isSkipped = lacks(whyNoNetworks(), missingProgram('curl', 'haproxy'));
const patience = { timeout: 60_000, interval: 200 };
const printed = block('haproxy', 'server-template');

/** Makes 200 lookups within about 10 s. */
const otherClient = `
  import { Resolver } from 'node:dns/promises';
  import { setTimeout as sleep } from 'node:timers/promises';
  const resolver = new Resolver();
  resolver.setServers(['127.0.0.1:8600']);
  for (let turn = 0; turn < 100; turn++)
    await Promise.all([resolver.resolve4('web.pool'), resolver.resolveSrv('_http._tcp.web.pool'), sleep(100)]);`;

async function start(size: number, configuration: string) {
  const pools = new DnsPools({ web: Array.from({ length: size }, (_, index) => [ipv4(index)]) });
  onTestFinished(() => pools.close());
  await pools.startRegistrar();
  const stopDns = await pools.startDns();
  const { machine } = pools;
  const file = pools.write('haproxy.cfg', configuration);
  // A pipe would fill up, and block HAProxy, while this process waits for curl.
  const log = pools.write('haproxy.log', '');
  machine.start('sh', '-c', 'exec haproxy -db -n 100 -f "$0" 2>"$1"', file, log);
  return {
    pools,
    stopDns,
    countDropped: (): number => readFileSync(log, 'utf8').split('is going DOWN').length - 1,
    /** How many servers get one of a series of requests. */
    countUsed(): number {
      const url = `http://127.0.0.1:8001/[1-${2 * size}]`;
      return new Set(
        machine
          .exec('curl', '-q', '--noproxy', '*', '-sf', '-m', '30', '--fail-early', url)
          .trim()
          .split('\n'),
      ).size;
    },
    async lookUp(): Promise<void> {
      const other = machine.start(process.execPath, pools.write('other.mjs', otherClient));
      expect(await once(other, 'exit')).toEqual([0, null]);
    },
  };
}

test.skipIf(isSkipped).each([
  { size: 300, slots: 128 },
  { size: 300, slots: 300 },
  { size: 600, slots: 600 },
])('as printed, it keeps $slots of $size servers, also through a restart of dns', async ({ size, slots }) => {
  const site = await start(size, printed.replace('web 128', `web ${slots}`));
  await expect.poll(() => site.countUsed(), patience).toBe(slots);
  await site.lookUp();
  await site.stopDns();
  await site.pools.startDns();
  await sleep(3_000);
  expect([site.countDropped(), site.countUsed()]).toEqual([0, slots]);
});

const overUdp = printed.replace('tcp@', '').replace('65535', '8192');

test.skipIf(isSkipped)('over UDP, it replaces one server for each of its own queries', async () => {
  const site = await start(300, overUdp);
  await expect.poll(() => site.countDropped(), patience).toBeGreaterThan(0);
  const [droppedBefore, startMs] = [site.countDropped(), performance.now()];
  await site.lookUp();
  // HAProxy asks once a second.
  const queries = Math.ceil((performance.now() - startMs) / 1_000) + 1;
  expect(site.countDropped() - droppedBefore).toBeLessThanOrEqual(queries);
});

test.skipIf(isSkipped)('over UDP, it keeps its servers if the answer lacks only some addresses', async () => {
  const site = await start(140, overUdp);
  await expect.poll(() => site.countUsed(), patience).toBe(128);
  await site.lookUp();
  expect(site.countDropped()).toBe(0);
});
