import { runSctpWorld, sctpWorldTrace } from '@rserpool/testkit';
import type { SctpWorldOptions, SctpWorldResult } from '@rserpool/testkit';
import { integerFrom, numberFrom, readOptions } from '../../../scripts/command-line.ts';
import { SctpTotals } from './sctp-hunt-record.ts';
import { huntOptions, print, runOne, runSeeds, seedRange } from './run-seeds.ts';

const help = `Seeded worlds of SCTP: the engine that ships, on a virtual network that loses, doubles, delays, changes and cuts.
The checkers of test/simulation/README.md watch every world. It stops at the first broken invariant.

  npm run sctp-worlds -- [options]          on the compiled packages, which it builds
  node -C @rserpool/source test/simulation/worlds/sctp.ts [options]     from source

  --seeds N     how many worlds (2000)
  --from N      the first seed (1)
  --workers N   processes (${huntOptions.workers.default})
  --minutes M   start no further world after M minutes of real time
  --length F    multiplies the time with faults (1)
  --all         continue after a failure
  --seed N      one world; prints what happened in it
  --trace       with --seed: a line for each packet and event
  --help        this

Examples:
  npm run sctp-worlds -- --seeds 20000 --workers 2
  npm run sctp-worlds -- --seed 4711 --trace | grep 'b1>a'

Every 50th seed is run twice; both runs must be the same, byte for byte. The last line of output is JSON. Exit code 1: an invariant was broken.
`;

const values = readOptions(help, {
  ...huntOptions,
  minutes: { type: 'string' },
  length: { type: 'string', default: '1' },
});

/** The plan comes first. */
const traceWithPlan: SctpWorldOptions['observer'] = (world, plan) => {
  print(JSON.stringify(plan));
  return sctpWorldTrace(world, print);
};

const length = numberFrom(0, 'length', values.length);
if (values.seed === undefined) await runMany();
else {
  const seed = integerFrom(0, 'seed', values.seed);
  const trace = values.trace ? { observer: traceWithPlan } : {};
  await runOne(() => runSctpWorld(seed, { length, digest: true, ...trace }));
}

async function runMany(): Promise<void> {
  const from = integerFrom(0, 'from', values.from);
  const totals = new SctpTotals();
  const startedMs = performance.now();
  const seeds = seedRange(from, from + integerFrom(1, 'seeds', values.seeds));
  const failures = await runSeeds<SctpWorldResult>(seeds, {
    worlds: 'sctp',
    workers: integerFrom(1, 'workers', values.workers),
    length,
    all: values.all,
    ...(values.minutes === undefined ? {} : { limitMs: 60_000 * numberFrom(0, 'minutes', values.minutes) }),
    onResult: (result) => totals.add(result),
    showing: ({ seed }) =>
      `npm run sctp-worlds -- --seed ${seed}${length === 1 ? '' : ` --length ${length}`} --trace`,
  });
  const record = totals.record(from, (performance.now() - startedMs) / 1_000, failures);
  print(JSON.stringify(record));
  if (failures.length > 0) process.exitCode = 1;
}
