import { readdirSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { BenchProcess } from '../bench-process.ts';
import { withoutKoffi } from '../hosts.ts';
import type { NetworkName, Request, Usage } from './common.ts';

const clientsOfProcess = 40;
const serversOfProcess = 10;
const party = new URL('party.ts', import.meta.url);

export interface PoolSize {
  readonly clients: number;
  readonly servers: number;
}

export interface PoolSetup extends PoolSize {
  readonly network: NetworkName;
  readonly library: 'tree' | 'release';
  /** A command that runs a process in the pool's network namespace. */
  readonly within: readonly string[];
}

/** What one idle process uses. */
interface ProcessCost {
  readonly percentOfCore: number;
  readonly descriptors: number;
}

export interface IdleCost {
  /** CPU time of all processes. */
  readonly percentOfCore: number;
  /** All packets on loopback. */
  readonly packetsPerSecond: number;
  /** Of the client and the server that have a process of their own, and of the registrar. */
  readonly processes: Readonly<Record<'client' | 'server' | 'registrar', ProcessCost>>;
}

/** The processes of a registrar, its servers and their clients. */
export interface BenchPool {
  /** Connects every client to every server. */
  connect(): Promise<void>;
  total(measure: Usage): Promise<number>;
  idleCost(durationMs: number): Promise<IdleCost>;
  /** The time of one call of the client that has a process of its own. */
  singleCallMs(): Promise<number>;
  slowestCallMs(durationMs: number): Promise<number>;
  killOneServer(): void;
  stop(): Promise<void>;
}

export async function startPool({
  network,
  library,
  within,
  clients,
  servers,
}: PoolSetup): Promise<BenchPool> {
  const lastArguments = library === 'release' ? ['--release'] : [];
  const startParty = (role: string, count: number, registrarAddress: string): BenchProcess =>
    new BenchProcess(
      party,
      [network, role, count, registrarAddress, ...lastArguments],
      [withoutKoffi],
      within,
    );
  const registrar = startParty('registrar', 0, '');
  const address = await registrar.next<string>();
  const start = (role: string, count: number, ofProcess: number): BenchProcess[] =>
    Array.from({ length: Math.ceil(count / ofProcess) }, (_, index) =>
      startParty(role, Math.min(ofProcess, count - index * ofProcess), address),
    );
  const victim = startParty('server', 1, address);
  const singleClient = startParty('client', 1, address);
  const callers = [singleClient, ...start('client', clients - 1, clientsOfProcess)];
  const members = [victim, ...callers, ...start('server', servers - 1, serversOfProcess)];
  await Promise.all(members.map((each) => each.next()));

  const living = new Set([registrar, ...members]);
  return {
    total: async (measure) => sum(await askAll([...living], { measure })),
    async connect() {
      for (const caller of callers) await caller.ask({ meetServers: servers } satisfies Request);
    },
    async idleCost(durationMs) {
      const packetsBefore = loopbackPackets(registrar);
      const costOf = (each: BenchProcess): Promise<ProcessCost> => processCost(each, durationMs);
      const shared = members.filter((each) => each !== singleClient && each !== victim);
      const all = await Promise.all([
        costOf(singleClient),
        costOf(victim),
        costOf(registrar),
        ...shared.map(costOf),
      ]);
      const packets = loopbackPackets(registrar) - packetsBefore;
      return {
        percentOfCore: sum(all.map(({ percentOfCore }) => percentOfCore)),
        packetsPerSecond: (1_000 * packets) / durationMs,
        processes: { client: all[0], server: all[1], registrar: all[2] },
      };
    },
    singleCallMs: () => singleClient.ask({ callForMs: 0 } satisfies Request),
    async slowestCallMs(durationMs) {
      return Math.round(Math.max(...(await askAll(callers, { callForMs: durationMs }))));
    },
    killOneServer() {
      living.delete(victim);
      victim.kill();
    },
    async stop() {
      await Promise.all([...living].map((each) => each.stop()));
    },
  };
}

async function processCost(measured: BenchProcess, durationMs: number): Promise<ProcessCost> {
  const cpuMs = (): Promise<number> => measured.ask<number>({ measure: 'cpuMs' } satisfies Request);
  const before = { cpuMs: await cpuMs(), atMs: performance.now() };
  await sleep(durationMs);
  const share = ((await cpuMs()) - before.cpuMs) / (performance.now() - before.atMs);
  return {
    percentOfCore: 100 * share,
    descriptors: readdirSync(`/proc/${measured.pid}/fd`).length,
  };
}

function askAll(processes: readonly BenchProcess[], request: Request): Promise<number[]> {
  return Promise.all(processes.map((each) => each.ask<number>(request)));
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}

/** In the network namespace of that process. */
function loopbackPackets({ pid }: BenchProcess): number {
  return Number(/\blo:\s*\d+\s+(\d+)/.exec(readFileSync(`/proc/${pid}/net/dev`, 'utf8'))?.[1]);
}
