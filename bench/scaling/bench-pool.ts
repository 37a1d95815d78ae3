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

/** Per connection and second. */
interface IdleCost {
  /** CPU time of both sides and the registrar. */
  readonly microseconds: number;
  /** All packets on loopback. */
  readonly packets: number;
}

/** What one idle process uses. */
interface ProcessCost {
  readonly percentOfCore: number;
  readonly descriptors: number;
}

/** The processes of a registrar, its servers and their clients. */
export interface BenchPool {
  readonly connections: number;
  /** Connects every client to every server. */
  connect(): Promise<void>;
  total(measure: Usage): Promise<number>;
  idleCost(durationMs: number): Promise<IdleCost>;
  /** Measures the client and the server that have a process of their own. */
  idleProcessCosts(durationMs: number): Promise<{ client: ProcessCost; server: ProcessCost }>;
  slowestCallMs(durationMs: number): Promise<number>;
  killOneServer(): void;
  stop(): Promise<void>;
}

export async function startPool(network: NetworkName, { clients, servers }: PoolSize): Promise<BenchPool> {
  const registrar = new BenchProcess(party, [network, 'registrar'], [withoutKoffi]);
  const address = await registrar.next<string>();
  const startOne = (role: string, count: number): BenchProcess =>
    new BenchProcess(party, [network, role, count, address], [withoutKoffi]);
  const start = (role: string, count: number, ofProcess: number): BenchProcess[] =>
    Array.from({ length: Math.ceil(count / ofProcess) }, (_, index) =>
      startOne(role, Math.min(ofProcess, count - index * ofProcess)),
    );
  const victim = startOne('server', 1);
  const singleClient = startOne('client', 1);
  const callers = [singleClient, ...start('client', clients - 1, clientsOfProcess)];
  const members = [victim, ...callers, ...start('server', servers - 1, serversOfProcess)];
  await Promise.all(members.map((each) => each.next()));

  const living = new Set([registrar, ...members]);
  const connections = clients * servers;
  const total = async (measure: Usage): Promise<number> =>
    (await askAll([...living], { measure })).reduce((sum, each) => sum + each);
  return {
    connections,
    total,
    async connect() {
      for (const caller of callers) await caller.ask({ meetServers: servers } satisfies Request);
    },
    async idleCost(durationMs) {
      const before = { cpuMs: await total('cpuMs'), packets: loopbackPackets(), atMs: performance.now() };
      await sleep(durationMs);
      const connectionSeconds = (connections * (performance.now() - before.atMs)) / 1_000;
      const packets = loopbackPackets() - before.packets;
      const cpuMs = (await total('cpuMs')) - before.cpuMs;
      return { microseconds: (1_000 * cpuMs) / connectionSeconds, packets: packets / connectionSeconds };
    },
    async idleProcessCosts(durationMs) {
      const costOf = (each: BenchProcess): Promise<ProcessCost> => processCost(each, durationMs);
      const [client, server] = await Promise.all([costOf(singleClient), costOf(victim)]);
      return { client, server };
    },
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
    percentOfCore: Number((100 * share).toFixed(1)),
    descriptors: readdirSync(`/proc/${measured.pid}/fd`).length,
  };
}

function askAll(processes: readonly BenchProcess[], request: Request): Promise<number[]> {
  return Promise.all(processes.map((each) => each.ask<number>(request)));
}

function loopbackPackets(): number {
  return Number(/\blo:\s*\d+\s+(\d+)/.exec(readFileSync('/proc/net/dev', 'utf8'))?.[1]);
}
