// The server or the client of one system, in a process of its own. Arguments: the system, the role, and the address of what it needs.
import { cpuMs } from '../measures.ts';
import type { Call, Shape } from './shapes.ts';
import { systems } from './systems.ts';
import type { SystemName } from './systems.ts';

/** Tells a client to call for a while. It answers with the number of calls. */
export interface Round {
  readonly shape: Shape;
  readonly atOnce: number;
  readonly durationMs: number;
}

async function run(call: Call, { shape, atOnce, durationMs }: Round): Promise<number> {
  const endMs = performance.now() + durationMs;
  let count = 0;
  const callInTurn = async (_: unknown, visitor: number): Promise<void> => {
    for (; performance.now() < endMs; count += 1) await call(shape, visitor);
  };
  await Promise.all(Array.from({ length: atOnce }, callInTurn));
  return count;
}

const [name = '', role = '', needed = ''] = process.argv.slice(2);
const system = systems[name as SystemName];
const call = role === 'client' ? await system.connect(needed) : undefined;
process.on('message', (request: Round | 'cpu') => {
  if (request === 'cpu' || call === undefined) process.send?.(cpuMs());
  else void run(call, request).then((count) => process.send?.(count));
});
process.on('disconnect', () => process.exit());
process.send?.(role === 'client' ? 'ready' : await system.serve(needed));
