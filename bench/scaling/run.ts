// What connections cost when every client has one to every server.
//   npm run build && npx tsx bench/scaling/run.ts [sctp] [tls] [--short] [--clients 200 --servers 50]
// A large pool and one of a tenth of its size show whether cost grows faster than the work.
// Needs Linux. It counts all packets on loopback, so nothing else may use that.
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { startPool } from './bench-pool.ts';
import type { PoolSize } from './bench-pool.ts';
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
  ? { settleMs: 0, idleMs: 100, callingMs: 100 }
  : { settleMs: 6_000, idleMs: 8_000, callingMs: 3_000 };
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
  const idleProcess = await pool.idleProcessCosts(timing.idleMs);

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
    idleProcess,
    kilobytesPerConnection: Math.round(usedBytes / pool.connections / 1_000),
    slowestCallMs: { beforeKill, afterKill },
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
