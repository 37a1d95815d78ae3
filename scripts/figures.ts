import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { drawFigure, type ExperimentResult, experiments, readTable } from '@rserpool/simulator';
import { format, resolveConfig } from 'prettier';
import { readOptions, refuse } from './command-line.ts';
import { verdictsPage } from './figures/verdicts-page.ts';

const images = 'docs/images/figures';
const page = 'docs/reference/verdicts.md';
const defaultFolder = 'dist/figures';
/** The figures that have an undecided statement with their default number of runs. The papers have 24; the first two figures are too costly for that. */
const raisedRuns = {
  'element-monitoring': 6,
  'failure-reports': 6,
  disaster: 24,
  'clean-shutdowns': 24,
  'session-monitoring': 24,
  'short-and-long': 24,
  'abort-and-restart': 24,
  'state-cookies': 24,
  'failover-mechanisms': 24,
};
const help = `Redraws the pictures in ${images}, and rewrites the table of verdicts, ${page}.

  npm run figures                       first runs the campaign, into ${defaultFolder}. That takes hours, and resumes after Ctrl+C
  npm run figures -- --from DIRECTORY   uses the tables that 'rserpool sim run --output DIRECTORY' has written

The campaign runs every figure, and then adds runs to those that this script lists.
'npm run simulator-agreement' compares the same tables with the papers' simulator.
`;

const inRepository = (path: string): string => fileURLToPath(new URL(`../${path}`, import.meta.url));

function readResults(folder: string): ExperimentResult[] {
  return experiments.map((experiment) => {
    const path = join(folder, `${experiment.name}.tsv`);
    if (!existsSync(path)) refuse(`${path}: no such file`);
    return readTable(experiment, readFileSync(path, 'utf8'));
  });
}

function runCampaign(folder: string): void {
  const simulate = (...words: string[]): unknown =>
    execFileSync(
      process.execPath,
      [inRepository('packages/cli/bin/rserpool.js'), 'sim', 'run', '--output', folder, ...words],
      { stdio: 'inherit' },
    );
  simulate();
  for (const [name, runs] of Object.entries(raisedRuns)) simulate(name, '--repetitions', String(runs));
}

const { from } = readOptions(help, { from: { type: 'string' } });
if (from === undefined) runCampaign(inRepository(defaultFolder));
const results = readResults(from ?? inRepository(defaultFolder));
for (const result of results)
  writeFileSync(inRepository(`${images}/${result.experiment.name}.svg`), await drawFigure(result));
const path = inRepository(page);
writeFileSync(path, await format(verdictsPage(results), { ...(await resolveConfig(path)), filepath: path }));
