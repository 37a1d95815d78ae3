// What connections cost when every client has called every server, and then does nothing for a minute.
//   npm run build && node bench/scaling/run.ts [sctp] [tcp] [tls] [--short] [--against-release] [--clients 200 --servers 50]
// `--against-release` runs the same pool with the last release beside it, and adds `ratioToRelease`.
// `addedPackets` are those of a second, for each client, beyond what the registrar and the servers send alone.
// `coresInOwnProcesses` is the CPU time of the pool if each client and server had a process of its own, as one of each has.
// Needs Linux. With root, each pool gets a network namespace. Otherwise nothing else may use loopback, whose packets it counts.
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { Lan, whyNoNetworks } from '@rserpool/testkit/lan';
import { startPool } from './bench-pool.ts';
import type { BenchPool, IdleCost, PoolSetup } from './bench-pool.ts';
import { networkNames } from './common.ts';
import type { NetworkName } from './common.ts';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    short: { type: 'boolean', default: false },
    'against-release': { type: 'boolean', default: false },
    clients: { type: 'string', default: '200' },
    servers: { type: 'string', default: '50' },
  },
});
const timing = values.short
  ? { aloneMs: 100, pauseMs: 0, idleMs: 100, callingMs: 100 }
  : { aloneMs: 10_000, pauseMs: 60_000, idleMs: 32_000, callingMs: 3_000 };
const [clients, servers] = values.short ? [2, 2] : [Number(values.clients), Number(values.servers)];
const libraries = values['against-release'] ? (['release', 'tree'] as const) : (['tree'] as const);
const wants = (part: string): boolean => positionals.length === 0 || positionals.includes(part);

function print(result: object): void {
  const rounded = (_: string, value: unknown): unknown =>
    typeof value === 'number' && !Number.isInteger(value) ? Number(value.toPrecision(3)) : value;
  console.log(JSON.stringify({ bench: 'scaling', ...result }, rounded));
}

interface ConnectedPool {
  readonly library: PoolSetup['library'];
  readonly pool: BenchPool;
  readonly kilobytesPerConnection: number;
  /** Before any client has called. */
  readonly packetsPerSecondAlone: number;
}

interface IdlePool extends ConnectedPool {
  readonly idle: IdleCost;
}

async function connectedPool(setup: PoolSetup): Promise<ConnectedPool> {
  const pool = await startPool(setup);
  const { packetsPerSecond: packetsPerSecondAlone } = await pool.idleCost(timing.aloneMs);
  const emptyBytes = await pool.total('liveBytes');
  await pool.connect();
  const usedBytes = (await pool.total('liveBytes')) - emptyBytes;
  const kilobytesPerConnection = usedBytes / (clients * servers) / 1_000;
  return { library: setup.library, pool, kilobytesPerConnection, packetsPerSecondAlone };
}

function addedPackets({ idle, packetsPerSecondAlone }: IdlePool): number {
  return (idle.packetsPerSecond - packetsPerSecondAlone) / clients;
}

function coresInOwnProcesses({ processes: { client, server, registrar } }: IdleCost): number {
  return (clients * client.percentOfCore + servers * server.percentOfCore + registrar.percentOfCore) / 100;
}

function ratiosOf(tree: IdlePool, release: IdlePool): object {
  return {
    addedPackets: addedPackets(tree) / addedPackets(release),
    coresInOwnProcesses: coresInOwnProcesses(tree.idle) / coresInOwnProcesses(release.idle),
  };
}

/** All clients call again after their pause, and then one server is killed. */
async function slowestCallsMs(pool: BenchPool): Promise<object> {
  const afterPause = await pool.slowestCallMs(timing.callingMs);
  await pool.connect();
  const beforeKill = await pool.slowestCallMs(timing.callingMs);
  const calling = pool.slowestCallMs(timing.callingMs);
  await sleep(timing.callingMs / 5);
  pool.killOneServer();
  return { afterPause, beforeKill, afterKill: await calling };
}

async function measure(network: NetworkName, lan: Lan | undefined): Promise<void> {
  const pools: ConnectedPool[] = [];
  for (const [index, library] of libraries.entries()) {
    const within = lan?.machine(index + 1).within ?? [];
    pools.push(await connectedPool({ network, library, within, clients, servers }));
  }
  await sleep(timing.pauseMs);
  const idlePools = await Promise.all(
    pools.map(async (each) => ({ ...each, idle: await each.pool.idleCost(timing.idleMs) })),
  );
  const release = idlePools.find(({ library }) => library === 'release');
  for (const idlePool of idlePools) {
    const { library, pool, kilobytesPerConnection, idle } = idlePool;
    print({
      ...{ network, library, clients, servers, kilobytesPerConnection, idle },
      addedPackets: addedPackets(idlePool),
      coresInOwnProcesses: coresInOwnProcesses(idle),
      ...(library === 'tree' && release && { ratioToRelease: ratiosOf(idlePool, release) }),
      firstCallMs: await pool.singleCallMs(),
      slowestCallMs: await slowestCallsMs(pool),
    });
    await pool.stop();
  }
}

const obstacle = whyNoNetworks();
if (obstacle !== undefined && values['against-release'])
  throw new Error(`--against-release needs a network for each pool, but ${obstacle}`);
for (const network of networkNames.filter(wants)) {
  const lan = obstacle === undefined ? new Lan() : undefined;
  try {
    await measure(network, lan);
  } finally {
    await lan?.close();
  }
}
