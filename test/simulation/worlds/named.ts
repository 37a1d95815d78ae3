import './node-stand-ins.ts';
import { integerFrom, numberFrom, readOptions } from '../../../scripts/command-line.ts';
import type { NamedWorldResult } from './named-world/run-named-world.ts';
import { huntOptions, print, runOne, runSeeds, seedRange } from './run-seeds.ts';

const help = `Node clients and pages share named sessions, in worlds drawn from seeds: processes die, the store fails, and every change and payment must count once.

  npm run named-worlds -- [--seeds 2000] [--from 1]    many; stops at the first broken promise
  npm run named-worlds -- --seed N [--trace]           one; with every call, write and fault of it

Options
  --seeds N     how many seeds (2000)
  --from N      the first of them (1)
  --seconds N   virtual seconds with faults (10)
  --workers N   processes (${huntOptions.workers.default})
  --all         continue after a broken promise

Example
  npm run named-worlds -- --seeds 100 --seconds 60

Standard output: one line of JSON with sums. Exit code 1: a promise was broken; 2: wrong options.
`;

const values = readOptions(help, { ...huntOptions, seconds: { type: 'string', default: '10' } });
const seconds = numberFrom(0, 'seconds', values.seconds);
if (values.seed === undefined) await runMany();
else {
  const seed = integerFrom(0, 'seed', values.seed);
  const { runNamedWorld } = await import('./named-world/run-named-world.ts');
  await runOne(() => runNamedWorld(seed, seconds, values.trace ? print : undefined));
}

async function runMany(): Promise<void> {
  const from = integerFrom(0, 'from', values.from);
  const sums: Record<string, number> = {};
  const failures = await runSeeds<NamedWorldResult>(
    seedRange(from, from + integerFrom(1, 'seeds', values.seeds)),
    {
      worlds: 'named',
      workers: integerFrom(1, 'workers', values.workers),
      length: seconds,
      all: values.all,
      preload: new URL('node-stand-ins.ts', import.meta.url),
      onResult: ({ counts }) => {
        for (const [name, count] of Object.entries(counts)) sums[name] = (sums[name] ?? 0) + count;
      },
      showing: ({ seed }) => `npm run named-worlds -- --seed ${seed} --seconds ${seconds} --trace`,
    },
  );
  print(JSON.stringify({ from, seeds: Number(values.seeds), ...sums, failures }));
  if (failures.length > 0) process.exitCode = 1;
}
