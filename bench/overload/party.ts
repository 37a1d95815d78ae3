// A server or the client of one row, in a process of its own. Arguments: the row as JSON, and a server's index or `client`.
import type { Row } from './kinds.ts';
import type { Load, Outcome } from './load.ts';
import { workOf } from './work.ts';

export interface ClientReport {
  readonly outcomes: readonly Outcome[];
  readonly falseFailovers: number | undefined;
}

const systems = {
  rserpool: () => import('./rserpool.ts'),
  moleculer: () => import('./moleculer.ts'),
  grpc: () => import('./grpc.ts'),
};

const row = JSON.parse(process.argv[2] ?? '') as Row;
const role = process.argv[3];
const { system } = await systems[row.system]();
process.on('disconnect', () => process.exit());

if (role === 'client') {
  const { offer } = await import('./load.ts');
  const client = await system.connect(row);
  process.on('message', (load: Load) => {
    void offer(client, row, load).then((outcomes) =>
      process.send?.({ outcomes, falseFailovers: client.falseFailovers?.() } satisfies ClientReport),
    );
  });
} else {
  const work = workOf(row);
  /** The number of a call, for each time that its work has begun. */
  const runs: number[] = [];
  await system.serve(row, Number(role), (id) => {
    runs.push(id);
    return work();
  });
  process.on('message', () => process.send?.(runs));
}
process.send?.('ready');
