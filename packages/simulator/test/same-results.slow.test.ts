import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { experiments } from '../src/index.ts';

/** Runs the first and the last point of each figure for a minute. Workers need the compiled package. */
const program = `
  import { experiments, pointsOf, runExperiment, vary, writeTable } from '@rserpool/simulator';
  const ends = experiments.flatMap((experiment) => [pointsOf(experiment).at(0), pointsOf(experiment).at(-1)]);
  const tableOf = async (points, workers) => {
    const experiment = {
      ...experiments[0],
      scenario: {},
      curves: [vary('point', '', [...points.keys()], (index) => points[index].scenario)],
      x: vary('minutes', '', [1], (minutes) => ({ warmUpMs: 600_000, measuredMs: minutes * 60_000 })),
      statements: [],
    };
    return writeTable(await runExperiment(experiment, { repetitions: 1, workers }), []);
  };
  console.log(JSON.stringify({
    all: await tableOf(ends, 2),
    again: await tableOf(ends, 1),
    ended: await runExperiment(experiments[0], { signal: AbortSignal.abort(new Error('enough')) }).catch((error) => error.message),
  }));
`;

test('the same seed gives the same results in every figure, with any number of workers', () => {
  const text = execFileSync(process.execPath, ['--input-type=module', '--eval', program], {
    cwd: import.meta.dirname,
    encoding: 'utf8',
  });
  const { all = '', again, ended } = JSON.parse(text) as Record<string, string>; // our own program's
  expect(ended).toBe('enough');
  expect(all.trimEnd().split('\n')).toHaveLength(1 + 2 * experiments.length);
  expect(again).toBe(all);
});
