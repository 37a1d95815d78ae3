// What connections cost when every client has one to every server.
//   npm run build && npx tsx bench/scaling/run.ts [default] [tls] [release] [--short] [--clients 200 --servers 50]
// `default` and `tls` show whether cost grows faster than the work, with a large pool and a tenth of it.
// `release` compares 2,000 idle TLS connections with those of release 0.4, which it builds from git. With --short, this build stands in for it.
// Needs Linux. It counts all packets on loopback, so nothing else may use that.
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { builtRelease } from '@rserpool/testkit/releases';
import { median } from '../measures.ts';
import { startPool } from './bench-pool.ts';
import type { IdleCost, PoolSize } from './bench-pool.ts';
import { networkNames } from './common.ts';
import type { NetworkName } from './common.ts';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    short: { type: 'boolean', default: false },
    clients: { type: 'string', default: '200' },
    servers: { type: 'string', default: '50' },
  },
});
const timing = values.short
  ? { settleMs: 0, idleMs: 100, callingMs: 100, rounds: 1, roundMs: 100 }
  : { settleMs: 6_000, idleMs: 8_000, callingMs: 3_000, rounds: 7, roundMs: 4_000 };
const wants = (part: string): boolean => positionals.length === 0 || positionals.includes(part);
const print = (result: object): void => console.log(JSON.stringify({ bench: 'scaling', ...result }));
const rounded = (value: number): number => Number(value.toFixed(2));

async function measure(network: NetworkName, size: PoolSize): Promise<object> {
  const pool = await startPool(network, size);
  const emptyBytes = await pool.total('liveBytes');
  await pool.connect();
  const usedBytes = (await pool.total('liveBytes')) - emptyBytes;
  await sleep(timing.settleMs);
  const idle = await pool.idleCost(timing.idleMs);

  await pool.slowestCallMs(timing.callingMs); // warms up
  const beforeKill = await pool.slowestCallMs(timing.callingMs);
  const calling = pool.slowestCallMs(timing.callingMs);
  await sleep(timing.callingMs / 5);
  pool.killOneServer();
  const afterKill = await calling;

  await pool.stop();
  return {
    idleMicrosecondsPerConnectionAndSecond: Math.round(idle.microseconds),
    idlePacketsPerConnectionAndSecond: rounded(idle.packets),
    kilobytesPerConnection: Math.round(usedBytes / pool.connections / 1_000),
    slowestCallMs: { beforeKill, afterKill },
  };
}

/** Both pools idle at the same time. The ratio is the median of the rounds' ratios, so that a slow spell of the machine cancels out. */
async function compareWithRelease(size: PoolSize): Promise<object> {
  const library = values.short ? undefined : pathToFileURL((await builtRelease('795df2c9')).library).href;
  const [current, release] = await Promise.all([startPool('tls', size), startPool('tls', size, library)]);
  await Promise.all([current.connect(), release.connect()]);
  await sleep(timing.settleMs);
  const rounds: [current: IdleCost, release: IdleCost][] = [];
  while (rounds.length < timing.rounds)
    rounds.push(await Promise.all([current.idleCost(timing.roundMs), release.idleCost(timing.roundMs)]));

  // Loopback has one counter, so the release's packets are those that stop with it.
  const packetsOfBoth = median(rounds.map(([ours]) => ours.packets));
  await release.stop();
  const { packets } = await current.idleCost(4 * timing.roundMs);
  await current.stop();
  return {
    idleMicrosecondsPerConnectionAndSecond: {
      current: Math.round(median(rounds.map(([ours]) => ours.microseconds))),
      'release 0.4': Math.round(median(rounds.map(([, theirs]) => theirs.microseconds))),
    },
    ratio: rounded(median(rounds.map(([ours, theirs]) => ours.microseconds / theirs.microseconds))),
    idlePacketsPerConnectionAndSecond: {
      current: rounded(packets),
      'release 0.4': rounded(packetsOfBoth - packets),
    },
  };
}

for (const network of networkNames.filter(wants)) {
  for (const share of values.short ? [0] : [0.1, 1]) {
    const [clients = 0, servers = 0] = [values.clients, values.servers].map((count) =>
      Math.max(2, Math.round(share * Number(count))),
    );
    print({ network, clients, servers, ...(await measure(network, { clients, servers })) });
  }
}
if (wants('release')) {
  const size = values.short ? { clients: 2, servers: 2 } : { clients: 80, servers: 25 };
  print({ network: 'tls', ...size, ...(await compareWithRelease(size)) });
}
