import { runMixedWorld, worldTrace } from '@rserpool/testkit';
import type { MixedWorldResult } from '@rserpool/testkit';
import type { PoolWorld } from '@rserpool/virtual-network';
import { integerFrom, numberFrom, readOptions } from '../../../scripts/command-line.ts';
import { commitHere, HuntRecord } from './hunt-record.ts';
import { huntOptions, print, runOne, runSeeds, seedRange } from './run-seeds.ts';
import type { SeedFailure } from './run-seeds.ts';
import { Totals } from './totals.ts';

const help = `Runs mixed worlds drawn from seeds, all invariants watching: test/simulation/README.md. Run "npm run build" first.

  node test/simulation/worlds/pools.ts [--seeds 2000] [--from 1]  many; stops at the first broken invariant
  node test/simulation/worlds/pools.ts --seed N [--trace]         one; with every message and event of it
  node test/simulation/worlds/pools.ts --record FILE              a hunt that can be stopped, and continues when called again

Options
  --seeds N     how many seeds (2000)
  --from N      the first of them (1)
  --minutes N   virtual minutes with faults (10)
  --workers N   processes (${huntOptions.workers.default})
  --all         continue after a broken invariant
  --record FILE append a line of JSON for each chunk, failures included; begin after the last seed in it
  --chunk N     seeds of a chunk (1000)
  --again       with --record: run the seeds again that failed, and are not known to be clean since

Examples
  npm run worlds -- --seeds 100 --minutes 60
  node test/simulation/worlds/pools.ts --seed 4711 --trace | grep ' r2'
  npm run worlds -- --record sweep.jsonl --seeds 50000 --workers 1
  npm run worlds -- --record sweep.jsonl --again

For each broken invariant, it prints the address of a page that shows the world, beginning a little before.
Standard output: one line of JSON at the end. Exit code 1: an invariant was broken; 2: wrong options.
`;

/** How long before a failure its page begins. */
const leadSeconds = 5;

const values = readOptions(help, {
  ...huntOptions,
  minutes: { type: 'string', default: '10' },
  record: { type: 'string' },
  chunk: { type: 'string', default: '1000' },
  again: { type: 'boolean', default: false },
});
const minutes = numberFrom(0, 'minutes', values.minutes);
const workers = integerFrom(1, 'workers', values.workers);
const from = integerFrom(0, 'from', values.from);
const end = from + integerFrom(0, 'seeds', values.seeds);

if (values.seed !== undefined) {
  const seed = integerFrom(0, 'seed', values.seed);
  const trace = values.trace ? { observer: (world: PoolWorld) => worldTrace(world, print) } : {};
  await runOne(() => runMixedWorld(seed, { minutes, ...trace }));
} else if (values.record !== undefined) await hunt(new HuntRecord(values.record));
else await runMany();

async function runMany(): Promise<void> {
  const startedMs = performance.now();
  const { totals, failures } = await runWorlds(seedRange(from, end), values.all);
  const wallSeconds = Math.round((performance.now() - startedMs) / 1_000);
  print(JSON.stringify({ from, ...totals.sums, wallSeconds, nearest: totals.nearest, failures }));
  if (failures.length > 0) process.exitCode = 1;
}

/** Chunk by chunk, each with the commit that it was run with. */
async function hunt(record: HuntRecord): Promise<void> {
  const size = integerFrom(1, 'chunk', values.chunk);
  if (values.again) await huntFor(record, record.openSeeds());
  else {
    for (let next = record.nextSeed(from); next < end; next = record.nextSeed(from))
      await huntFor(record, seedRange(next, Math.min(next + size, end)));
  }
  print(JSON.stringify(record.summary()));
  if (record.openSeeds().length > 0) process.exitCode = 1;
}

async function huntFor(record: HuntRecord, seeds: readonly number[]): Promise<void> {
  const [first = 0] = seeds;
  const commit = commitHere();
  const { totals, failures } = await runWorlds(seeds, true);
  record.add({
    from: values.again ? seeds : first,
    seeds: seeds.length,
    ...{ minutes, commit, endedAt: new Date().toISOString() },
    sums: totals.sums,
    failures,
  });
  process.stderr.write(`${seeds.length} seeds from ${first}, ${failures.length} failed (${commit})\n`);
}

interface WorldsResult {
  readonly totals: Totals;
  readonly failures: readonly SeedFailure[];
}

async function runWorlds(seeds: readonly number[], all: boolean): Promise<WorldsResult> {
  const totals = new Totals();
  const failures = await runSeeds<MixedWorldResult>(seeds, {
    worlds: 'mixed',
    workers,
    length: minutes,
    all,
    onResult: (result) => totals.add(result),
    showing: ({ seed, timeMs }) =>
      `node test/simulation/worlds/pools.ts --seed ${seed} --minutes ${minutes} --trace\n  ${pageOf(seed, timeMs)}`,
  });
  return { totals, failures };
}

/** The address of a page that shows the world a little before something happened. */
function pageOf(seed: number, timeMs: number): string {
  const page = new URL('../../../packages/live-page/dist/world.html', import.meta.url);
  page.search = `minutes=${minutes}`;
  page.hash = `seed=${seed}&at=${Math.max(0, timeMs / 1_000 - leadSeconds).toFixed(1)}`;
  return page.href;
}
