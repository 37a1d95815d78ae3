// What a call costs: CPU time of the client, the server and whatever else it needs.
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { freePorts } from '@rserpool/testkit';
import { Subprocess } from '@rserpool/runtime/subprocess';
import { BenchProcess } from '../bench-process.ts';
import { loopback, onTwoHosts, withoutKoffi } from '../hosts.ts';
import type { Hosts } from '../hosts.ts';
import { cpuMsOf, median } from '../measures.ts';
import type { Round, RoundResult } from './party.ts';
import { installRivals } from './rivals.ts';
import { systems } from './systems.ts';
import type { SystemName } from './systems.ts';

/** A system, or one of ours with the library of the last release. */
export type Contender = SystemName | `${SystemName} in release`;
export const releaseArguments = ['--release'];

const systemOf = (contender: Contender): SystemName => contender.replace(/ in release$/, '') as SystemName;

function libraryArgumentsOf(contender: Contender): readonly string[] {
  return contender.endsWith(' in release') ? releaseArguments : [];
}

export interface Comparison {
  readonly systems: readonly Contender[];
  /** Ratios are to the cheapest of these, or else to the first system. */
  readonly baselines: readonly Contender[];
  readonly loads: readonly Omit<Round, 'durationMs'>[];
  /** The client runs on a second host. Otherwise all processes use loopback. */
  readonly usesTwoHosts?: true;
  /** The client stands for a browser, whose time the operator does not pay. */
  readonly skipsClient?: true;
  /** Lengthens the rounds for systems that make few calls in a second. */
  readonly timeFactor?: number;
  readonly warmUpFactor?: number;
}

export interface Timing {
  /** Before V8 has compiled everything, a call costs ten times as much. */
  readonly warmUpMs: number;
  readonly rounds: number;
  readonly roundMs: number;
  /** How often all processes are started and all rounds are run. A process can stay a fifth slower than its twin. Default: 1. */
  readonly starts?: number;
}

interface Subject {
  readonly name: SystemName;
  readonly server: BenchProcess;
  readonly client: BenchProcess;
  /** A broker or a database. */
  readonly daemon: Subprocess | undefined;
}

async function start(contender: Contender, port: number, hosts: Hosts): Promise<Subject> {
  const name = systemOf(contender);
  const library = libraryArgumentsOf(contender);
  const [program, ...args] = systems[name].daemon?.(hosts.server.address) ?? [];
  const daemon =
    program === undefined
      ? undefined
      : new Subprocess([...hosts.server.within, program, ...args, '--port', String(port)], {
          stdout: 'ignore',
          stderr: 'ignore',
        });
  const startParty = (role: keyof Hosts, address: string): BenchProcess =>
    new BenchProcess(
      new URL('party.ts', import.meta.url),
      [name, role, address, hosts.client.address, ...library],
      [withoutKoffi],
      hosts[role].within,
    );
  const server = startParty('server', `${hosts.server.address}:${port}`);
  const client = startParty('client', await server.next<string>());
  await client.next();
  return { name, server, client, daemon };
}

interface Cost {
  readonly cpuUs: number;
  readonly latencyUs: number;
}

function cpuMsBelow(pid: number): number {
  const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').split(' ').filter(Boolean);
  let sumMs = 0;
  for (const child of children.map(Number)) {
    try {
      sumMs += cpuMsOf(child, true) + cpuMsBelow(child);
    } catch {
      // It has just ended, and now counts with its parent.
    }
  }
  return sumMs;
}

async function costOfCall(
  { name, server, client, daemon }: Subject,
  round: Round,
  skipsClient = false,
): Promise<Cost> {
  const usedMs = async (): Promise<number> =>
    (await server.ask<number>('cpu')) +
    (systems[name].isRival ? cpuMsBelow(server.pid) : 0) +
    (skipsClient ? 0 : await client.ask<number>('cpu')) +
    (daemon === undefined ? 0 : cpuMsOf(daemon.pid));
  const beforeMs = await usedMs();
  const { calls, medianMs } = await client.ask<RoundResult>(round);
  return { cpuUs: (1_000 * ((await usedMs()) - beforeMs)) / calls, latencyUs: 1_000 * medianMs };
}

function ratioOf(cost: readonly number[], baseline: readonly number[]): number {
  return Number(median(cost.map((each, round) => each / (baseline[round] ?? NaN))).toPrecision(3));
}

/** @param costs of each system, in each round */
function figuresOf(names: readonly Contender[], baselines: readonly Contender[], costs: number[][]): object {
  const ofBaselines = costs.filter((_, index) => baselines.some((name) => name === names[index]));
  const [baseline = costs[0] ?? []] = ofBaselines.sort((one, other) => median(one) - median(other));
  const bySystem = (figureOf: (cost: number[]) => number): object =>
    Object.fromEntries(names.map((name, index) => [name, figureOf(costs[index] ?? [])]));
  const toRelease = names.flatMap((name, index) => {
    const released = costs[names.findIndex((other) => other === `${name} in release`)];
    return released === undefined ? [] : [[name, ratioOf(costs[index] ?? [], released)] as const];
  });
  return {
    microseconds: bySystem((cost) => Math.round(median(cost))),
    ratio: bySystem((cost) => ratioOf(cost, baseline)),
    ...(toRelease.length > 0 && { ratioToRelease: Object.fromEntries(toRelease) }),
  };
}

function whyCannotRun(name: SystemName): string | undefined {
  const { daemon } = systems[name];
  const [program] = daemon?.(loopback.server.address) ?? [];
  const isMissing = program !== undefined && spawnSync(program, ['--version']).error !== undefined;
  return isMissing ? `not installed: ${program}` : undefined;
}

/** The systems take turns in each round. A ratio is the median of the rounds' ratios, so that a slow spell of the machine cancels out. */
export function compareCosts(
  comparison: Comparison,
  timing: Timing,
  print: (result: object) => void,
): Promise<void> {
  const compare = (hosts: Hosts): Promise<void> => compareOn(hosts, comparison, timing, print);
  return comparison.usesTwoHosts ? onTwoHosts(compare) : compare(loopback);
}

/** Starts the systems once. @returns for each load, the costs of each system in each round */
async function measureLoads(
  hosts: Hosts,
  names: readonly Contender[],
  { loads, skipsClient, timeFactor = 1, warmUpFactor = 1 }: Comparison,
  { warmUpMs, rounds, roundMs }: Timing,
): Promise<Cost[][][]> {
  const ports = await freePorts(names.length);
  const subjects = await Promise.all(names.map((name, index) => start(name, ports[index] ?? 0, hosts)));
  const costsOfLoads = [];
  for (const load of loads) {
    for (const subject of subjects)
      await costOfCall(subject, { ...load, durationMs: timeFactor * warmUpFactor * warmUpMs });
    const costs = subjects.map((): Cost[] => []);
    for (let round = 0; round < rounds; round += 1)
      for (const [index, subject] of subjects.entries())
        costs[index]?.push(
          await costOfCall(subject, { ...load, durationMs: timeFactor * roundMs }, skipsClient),
        );
    costsOfLoads.push(costs);
  }
  for (const { client, server, daemon } of subjects) {
    await client.stop();
    await server.stop();
    daemon?.kill('SIGTERM');
  }
  return costsOfLoads;
}

async function compareOn(
  hosts: Hosts,
  comparison: Comparison,
  timing: Timing,
  print: (result: object) => void,
): Promise<void> {
  const { systems: wanted, baselines, loads } = comparison;
  const names = wanted.filter((name) => {
    const reason = whyCannotRun(systemOf(name));
    if (reason !== undefined) print({ skipped: reason });
    return reason === undefined;
  });
  if (names.length === 0 || loads.length === 0) return;
  if (names.some((name) => systems[systemOf(name)].isRival)) installRivals();
  const runs: Cost[][][][] = [];
  while (runs.length < (timing.starts ?? 1)) runs.push(await measureLoads(hosts, names, comparison, timing));
  for (const [loadIndex, load] of loads.entries()) {
    const costs = names.map((_, index) => runs.flatMap((run) => run[loadIndex]?.[index] ?? []));
    const figures = (measure: keyof Cost): object =>
      figuresOf(
        names,
        baselines,
        costs.map((all) => all.map((cost) => cost[measure])),
      );
    print({ ...load, ...figures('cpuUs'), ...(load.atOnce === 1 && { latency: figures('latencyUs') }) });
  }
}
