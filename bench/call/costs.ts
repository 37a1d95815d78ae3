// What a call costs: CPU time of the client, the server and whatever else it needs.
import { spawnSync } from 'node:child_process';
import { freePorts } from '@rserpool/testkit';
import { Subprocess } from '@rserpool/transport/subprocess';
import { BenchProcess } from '../bench-process.ts';
import { cpuMsOf, median } from '../measures.ts';
import type { Round } from './party.ts';
import { systems } from './systems.ts';
import type { SystemName } from './systems.ts';

export interface Comparison {
  readonly systems: readonly SystemName[];
  /** Ratios are to the cheapest of these, or else to the first system. */
  readonly baselines: readonly SystemName[];
  readonly loads: readonly Pick<Round, 'shape' | 'atOnce'>[];
}

export interface Timing {
  /** Before V8 has compiled everything, a call costs ten times as much. */
  readonly warmUpMs: number;
  readonly rounds: number;
  readonly roundMs: number;
}

interface Subject {
  readonly name: SystemName;
  readonly server: BenchProcess;
  readonly client: BenchProcess;
  /** A broker or a database. */
  readonly daemon: Subprocess | undefined;
}

async function start(name: SystemName, port: number): Promise<Subject> {
  const [program, ...args] = systems[name].daemon ?? [];
  const daemon =
    program === undefined
      ? undefined
      : new Subprocess([program, ...args, '--port', String(port)], { stdout: 'ignore', stderr: 'ignore' });
  const party = new URL('party.ts', import.meta.url);
  const server = new BenchProcess(party, [name, 'server', `127.0.0.1:${port}`]);
  const client = new BenchProcess(party, [name, 'client', await server.next<string>()]);
  await client.next();
  return { name, server, client, daemon };
}

async function microsecondsOfCall({ server, client, daemon }: Subject, round: Round): Promise<number> {
  const usedMs = async (): Promise<number> =>
    (await server.ask<number>('cpu')) +
    (await client.ask<number>('cpu')) +
    (daemon === undefined ? 0 : cpuMsOf(daemon.pid));
  const beforeMs = await usedMs();
  const calls = await client.ask<number>(round);
  return (1_000 * ((await usedMs()) - beforeMs)) / calls;
}

/** The systems take turns in each round. A ratio is the median of the rounds' ratios, so that a slow spell of the machine cancels out. */
export async function compareCosts(
  { systems: wanted, baselines, loads }: Comparison,
  { warmUpMs, rounds, roundMs }: Timing,
  print: (result: object) => void,
): Promise<void> {
  const names = wanted.filter((name) => {
    const [program] = systems[name].daemon ?? [];
    const isMissing = program !== undefined && spawnSync(program, ['--version']).error !== undefined;
    if (isMissing) print({ skipped: `not installed: ${program}` });
    return !isMissing;
  });
  const ports = await freePorts(names.length);
  const subjects = await Promise.all(names.map((name, index) => start(name, ports[index] ?? 0)));
  for (const load of loads) {
    for (const subject of subjects) await microsecondsOfCall(subject, { ...load, durationMs: warmUpMs });
    const costs = subjects.map((): number[] => []);
    for (let round = 0; round < rounds; round += 1)
      for (const [index, subject] of subjects.entries())
        costs[index]?.push(await microsecondsOfCall(subject, { ...load, durationMs: roundMs }));
    const ofBaselines = costs.filter((_, index) => baselines.some((name) => name === names[index]));
    const [baseline = costs[0] ?? []] = ofBaselines.sort((one, other) => median(one) - median(other));
    const bySystem = (figureOf: (cost: number[]) => number): object =>
      Object.fromEntries(names.map((name, index) => [name, figureOf(costs[index] ?? [])]));
    print({
      ...load,
      microseconds: bySystem((cost) => Math.round(median(cost))),
      ratio: bySystem((cost) =>
        Number(median(cost.map((each, round) => each / (baseline[round] ?? NaN))).toFixed(2)),
      ),
    });
  }
  for (const { client, server, daemon } of subjects) {
    await client.stop();
    await server.stop();
    daemon?.kill('SIGTERM');
  }
}
