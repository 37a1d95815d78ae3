import './node-stand-ins.ts';
import { integerFrom, readOptions } from '../../../scripts/command-line.ts';
import { drawShape } from './overload-world/draw-shape.ts';
import type { OverloadWorldResult } from './overload-world/run-overload-world.ts';
import { shapeText } from './overload-world/shape.ts';
import { huntOptions, print, runOne, runSeeds, seedRange } from './run-seeds.ts';

const help = `Overload in worlds drawn from seeds: the load rises above the capacity and falls again, and the pool must stay useful.

  npm run overload-worlds -- [--seeds 200] [--from 1]    many; prints each shape that fails
  npm run overload-worlds -- --seed N [--trace]          one; with its shape, and a timeline of its calls

Options
  --seeds N       how many seeds (200)
  --from N        the first of them (1)
  --only REGEXP   leave out the seeds whose shape does not match, such as '^messages' or 'computing'
  --workers N     processes (${huntOptions.workers.default})
  --all           continue after a broken promise

Example
  npm run overload-worlds -- --seeds 100 --all --only '^calls.*steps'

Standard output: one line of JSON with sums. Exit code 1: a result contradicts test/simulation/known-failures.ts; 2: wrong options.
`;

const values = readOptions(help, {
  ...huntOptions,
  seeds: { type: 'string', default: '200' },
  only: { type: 'string' },
});
if (values.seed === undefined) await runMany();
else {
  const seed = integerFrom(0, 'seed', values.seed);
  const { runOverloadWorld } = await import('./overload-world/run-overload-world.ts');
  await runOne(() => runOverloadWorld(seed, values.trace ? print : undefined));
}

async function runMany(): Promise<void> {
  const from = integerFrom(0, 'from', values.from);
  const { only } = values;
  const seeds = seedRange(from, from + integerFrom(1, 'seeds', values.seeds)).filter(
    (seed) => only === undefined || new RegExp(only).test(shapeText(drawShape(seed))),
  );
  const results: OverloadWorldResult[] = [];
  const failures = await runSeeds<OverloadWorldResult>(seeds, {
    worlds: 'overload',
    preload: new URL('node-stand-ins.ts', import.meta.url),
    workers: integerFrom(1, 'workers', values.workers),
    length: 1,
    all: values.all,
    onResult: (result) => results.push(result),
    showing: ({ seed }) => `npm run overload-worlds -- --seed ${seed} --trace`,
  });
  const failed: Record<string, number[]> = {};
  for (const { invariant, seed } of failures) (failed[invariant] ??= []).push(seed);
  const calls = results.reduce((sum, result) => sum + result.calls, 0);
  const meanGoodput = results.reduce((sum, { goodput }) => sum + goodput, 0) / results.length;
  const sums = { passed: results.length, calls, meanGoodput: Number(meanGoodput.toFixed(3)) };
  print(JSON.stringify({ from, seeds: seeds.length, ...sums, failed }));
  if (failures.length > 0) process.exitCode = 1;
}
