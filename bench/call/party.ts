// The server or the client of one system, in a process of its own. Arguments: the system, the role, the address of what it needs, and the client's host.
import { cpuMs, median } from '../measures.ts';
import type { Call, Shape } from './shapes.ts';
import { systems } from './systems.ts';
import type { SystemName } from './systems.ts';

const timeoutMs = 120_000;

/** Tells a client to call for a while. */
export interface Round {
  readonly shape: Shape;
  readonly atOnce: number;
  /** Steps or words in a call. */
  readonly count?: number;
  readonly durationMs: number;
}

export interface RoundResult {
  readonly calls: number;
  readonly medianMs: number;
}

async function run(call: Call, { shape, atOnce, count = 1, durationMs }: Round): Promise<RoundResult> {
  const endMs = performance.now() + durationMs;
  const tookMs: number[] = [];
  const callInTurn = async (_: unknown, visitor: number): Promise<void> => {
    for (
      let startMs;
      (startMs = performance.now()) < endMs || tookMs.length === 0;
      tookMs.push(performance.now() - startMs)
    )
      await call(shape, visitor, count);
  };
  await Promise.all(Array.from({ length: atOnce }, callInTurn));
  // A sample, since sorting all would count as CPU time.
  return { calls: tookMs.length, medianMs: median(tookMs.slice(-501)) };
}

const [name = '', role = '', needed = '', clientHost = ''] = process.argv.slice(2);
const system = systems[name as SystemName];

/** A system that retries a failing call would otherwise keep the benchmark waiting in silence. */
async function withTimeout<Result>(task: string, work: Promise<Result>): Promise<Result> {
  const timer = setTimeout(() => {
    throw new Error(`The ${role} of '${name}' did not ${task} within ${timeoutMs / 1_000} s.`);
  }, timeoutMs);
  return work.finally(() => clearTimeout(timer));
}

const call = role === 'client' ? await withTimeout('connect', system.connect(needed)) : undefined;
process.on('message', (request: Round | 'cpu') => {
  if (request === 'cpu' || call === undefined) process.send?.(cpuMs());
  else void withTimeout('finish a round', run(call, request)).then((result) => process.send?.(result));
});
process.on('disconnect', () => void Promise.resolve(system.stop?.()).then(() => process.exit()));
process.send?.(role === 'client' ? 'ready' : await withTimeout('start', system.serve(needed, clientHost)));
