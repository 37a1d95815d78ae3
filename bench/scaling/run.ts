// Whether cost grows faster than the work: every client has a connection to every server, in a large pool and in a tenth of it.
//   npm run build && npx tsx bench/scaling/run.ts [default] [tls] [--short] [--clients 200 --servers 50]
// Needs Linux. It counts all packets on loopback, so nothing else may use that.
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { Registrar, silent } from 'rserpool';
import { BenchProcess } from '../bench-process.ts';
import { networks, usage } from './common.ts';
import type { NetworkName, Request, Usage } from './common.ts';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    short: { type: 'boolean', default: false },
    clients: { type: 'string', default: '200' },
    servers: { type: 'string', default: '50' },
  },
});
const [clientsOfProcess, serversOfProcess] = [40, 10];
const timing = values.short
  ? { settleMs: 0, idleMs: 100, callingMs: 100 }
  : { settleMs: 6_000, idleMs: 8_000, callingMs: 3_000 };

function loopbackPackets(): number {
  return Number(/\blo:\s*\d+\s+(\d+)/.exec(readFileSync('/proc/net/dev', 'utf8'))?.[1]);
}

function askAll<Answer>(processes: readonly BenchProcess[], request: Request): Promise<Answer[]> {
  return Promise.all(processes.map((each) => each.ask<Answer>(request)));
}

/** With the registrar, which is in this process. */
async function total(processes: readonly BenchProcess[], measure: Usage): Promise<number> {
  const others = await askAll<number>(processes, { measure });
  return others.reduce((sum, each) => sum + each, usage[measure]());
}

async function measure(network: NetworkName, clients: number, servers: number): Promise<object> {
  const registrar = await Registrar.start({
    asap: '127.0.0.1:0',
    enrp: '127.0.0.1:0',
    log: silent,
    ...networks[network],
  });
  const start = (role: string, count: number, ofProcess: number): BenchProcess[] =>
    Array.from({ length: Math.ceil(count / ofProcess) }, (_, index) => {
      const args = [network, registrar.asapAddress, role, Math.min(ofProcess, count - index * ofProcess)];
      return new BenchProcess(new URL('party.ts', import.meta.url), args);
    });
  const victims = start('server', 1, 1);
  const callers = start('client', clients, clientsOfProcess);
  const survivors = [...callers, ...start('server', servers - 1, serversOfProcess)];
  const all = [...survivors, ...victims];
  await Promise.all(all.map((each) => each.next()));

  const emptyBytes = await total(all, 'liveBytes');
  for (const caller of callers) await caller.ask({ meetServers: servers } satisfies Request);
  const usedBytes = (await total(all, 'liveBytes')) - emptyBytes;
  await sleep(timing.settleMs);

  const before = { cpuMs: await total(all, 'cpuMs'), packets: loopbackPackets(), atMs: performance.now() };
  await sleep(timing.idleMs);
  const connections = clients * servers;
  const connectionSeconds = (connections * (performance.now() - before.atMs)) / 1_000;
  const packets = loopbackPackets() - before.packets;
  const cpuMs = (await total(all, 'cpuMs')) - before.cpuMs;

  const slowestCallMs = async (): Promise<number> =>
    Math.round(Math.max(...(await askAll<number>(callers, { callForMs: timing.callingMs }))));
  await slowestCallMs(); // warms up
  const beforeKill = await slowestCallMs();
  const calling = slowestCallMs();
  await sleep(timing.callingMs / 5);
  for (const victim of victims) victim.kill();
  const afterKill = await calling;

  await Promise.all(survivors.map((each) => each.stop()));
  await registrar.stop();
  return {
    idleMicrosecondsPerConnectionAndSecond: Math.round((1_000 * cpuMs) / connectionSeconds),
    idlePacketsPerConnectionAndSecond: Number((packets / connectionSeconds).toFixed(2)),
    kilobytesPerConnection: Math.round(usedBytes / connections / 1_000),
    slowestCallMs: { beforeKill, afterKill },
  };
}

for (const network of Object.keys(networks) as NetworkName[]) {
  if (positionals.length > 0 && !positionals.includes(network)) continue;
  for (const share of values.short ? [0] : [0.1, 1]) {
    const [clients = 0, servers = 0] = [values.clients, values.servers].map((count) =>
      Math.max(2, Math.round(share * Number(count))),
    );
    const result = await measure(network, clients, servers);
    console.log(JSON.stringify({ bench: 'scaling', network, clients, servers, ...result }));
  }
}
