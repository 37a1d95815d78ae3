// A server for the measurements of many sessions and of overload. Arguments: its pool, and the registrar.
import { setTimeout as sleep } from 'node:timers/promises';
import { serve } from 'rserpool/rpc';
import { key } from './shapes.ts';

export class Counter {
  count = 0;

  add(): number {
    return ++this.count;
  }
}

/** Both take as long on a busy machine as on an idle one. */
export const workers = {
  blocks: (ms: number): void => void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms),
  waits: (ms: number): Promise<void> => sleep(ms),
};

const [pool = '', registrar = ''] = process.argv.slice(2);
const options = { registrars: [registrar], key };
if (pool === 'counters')
  await serve(pool, Counter, { ...options, methods: ['add'], policy: { name: 'round-robin' } });
else
  await serve(pool, workers, {
    ...options,
    methods: ['blocks', 'waits'],
    maxConcurrentCalls: pool === 'waits' ? 1 : undefined,
  });
process.on('disconnect', () => process.exit());
process.send?.('ready');
