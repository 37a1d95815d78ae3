import { enumeratedPartitions, runPartitionWorld, worldTrace } from '@rserpool/testkit';
import type { PartitionWorldResult } from '@rserpool/testkit';
import type { PoolWorld } from '@rserpool/virtual-network';
import { integerFrom, readOptions } from '../../../scripts/command-line.ts';
import { huntOptions, print, runOne, runSeeds, seedRange } from './run-seeds.ts';

const help = `Holds partial partitions in virtual time. A client must be served whenever it can reach a server: test/simulation/README.md.

  npm run partition-worlds -- [--seeds N] [--from N]   many; stops at the first violated invariant
  npm run partition-worlds -- --seed N [--trace]       one; with every message and event of it

Seeds 1 to ${enumeratedPartitions} enumerate all sets of cut links among two registrars, two servers and a client.
Higher seeds draw larger pools, with one-way cuts.

Options
  --seeds N     how many seeds (${enumeratedPartitions})
  --from N      the first of them (1)
  --workers N   processes (${huntOptions.workers.default})
  --all         continue after a violated invariant

Standard output: one line of JSON with sums. Exit code 1: an invariant was violated; 2: wrong options.
`;

const values = readOptions(help, {
  ...huntOptions,
  seeds: { type: 'string', default: String(enumeratedPartitions) },
});
if (values.seed === undefined) await runMany();
else {
  const seed = integerFrom(0, 'seed', values.seed);
  const observer = values.trace ? (world: PoolWorld) => worldTrace(world, print) : undefined;
  await runOne(() => runPartitionWorld(seed, observer));
}

async function runMany(): Promise<void> {
  const from = integerFrom(0, 'from', values.from);
  const seeds = integerFrom(1, 'seeds', values.seeds);
  const sums = { checked: 0, excused: 0 };
  const failures = await runSeeds<PartitionWorldResult>(seedRange(from, from + seeds), {
    worlds: 'partitions',
    workers: integerFrom(1, 'workers', values.workers),
    length: 1,
    all: values.all,
    onResult: ({ counts }) => {
      sums.checked += counts.checked;
      sums.excused += counts.excused;
    },
    showing: ({ seed }) => `npm run partition-worlds -- --seed ${seed} --trace`,
  });
  print(JSON.stringify({ from, seeds, ...sums, failures }));
  if (failures.length > 0) process.exitCode = 1;
}
