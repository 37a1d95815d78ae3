import { compareProtection, runCallWorld, runCommitWorld, worldTrace } from '@rserpool/testkit';
import type { CallWorldResult } from '@rserpool/testkit';
import type { PoolWorld } from '@rserpool/virtual-network';
import { integerFrom, numberFrom, readOptions } from '../../../scripts/command-line.ts';
import { huntOptions, print, runOne, runSeeds, seedRange } from './run-seeds.ts';
import { runStepWorld } from './step-world/run-step-world.ts';

const help = `Calls in worlds drawn from seeds: servers die, hang, leave, come back and are cut off, and every call must count once.

  npm run call-worlds -- [--seeds 2000] [--from 1]     many; stops at the first broken promise
  npm run call-worlds -- --seed N [--trace]            one; with every message and event of it

Options
  --steps       the library's handlers, with steps, tokens, streams and inner calls
  --commits     sessions of the message API with commits, under the same faults
  --protection  compare server selection and load shedding with round robin and no limit; it has no --seconds or --trace
  --seeds N     how many seeds (2000)
  --from N      the first of them (1)
  --seconds N   virtual seconds with faults (40; with --steps 1)
  --workers N   processes (${huntOptions.workers.default})
  --all         continue after a broken promise

Example
  npm run call-worlds -- --seeds 100 --seconds 300

Standard output: one line of JSON with sums. Exit code 1: a promise was broken; 2: wrong options.
`;

const values = readOptions(help, {
  ...huntOptions,
  seconds: { type: 'string' },
  steps: { type: 'boolean', default: false },
  commits: { type: 'boolean', default: false },
  protection: { type: 'boolean', default: false },
});
const worlds = (['protection', 'steps', 'commits'] as const).find((name) => values[name]) ?? 'calls';
const seconds = numberFrom(0, 'seconds', values.seconds ?? (values.steps ? '1' : '40'));
if (values.seed === undefined) await runMany();
else {
  const seed = integerFrom(0, 'seed', values.seed);
  const trace = values.trace ? { observer: (world: PoolWorld) => worldTrace(world, print) } : {};
  const runs = {
    calls: () => runCallWorld(seed, { seconds, ...trace }),
    commits: () => runCommitWorld(seed, { seconds, ...trace }),
    steps: () => runStepWorld(seed, seconds, values.trace ? print : undefined),
    protection: () => compareProtection(seed).counts,
  };
  await runOne(runs[worlds]);
}

async function runMany(): Promise<void> {
  const from = integerFrom(0, 'from', values.from);
  const sums: Record<string, number> = {};
  const failures = await runSeeds<CallWorldResult>(
    seedRange(from, from + integerFrom(1, 'seeds', values.seeds)),
    {
      worlds,
      workers: integerFrom(1, 'workers', values.workers),
      length: seconds,
      all: values.all,
      onResult: ({ counts }) => {
        for (const [name, count] of Object.entries({ ...counts })) sums[name] = (sums[name] ?? 0) + count;
      },
      showing: ({ seed }) =>
        worlds === 'protection'
          ? `npm run call-worlds -- --protection --seed ${seed}`
          : `npm run call-worlds -- ${worlds === 'calls' ? '' : `--${worlds} `}--seed ${seed} --seconds ${seconds} --trace`,
    },
  );
  print(JSON.stringify({ from, seeds: Number(values.seeds), ...sums, failures }));
  if (failures.length > 0) process.exitCode = 1;
}
