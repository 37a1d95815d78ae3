import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { drawFigure, experiments, readTable } from '@rserpool/simulator';
import { readOptions } from './command-line.ts';

const images = 'docs/images/figures';
const help = `Draws the pictures in ${images} from the tables of all figures.

  npx --no-install rserpool sim run --output DIRECTORY
  npx tsx scripts/figures.ts --from DIRECTORY
`;

const { from } = readOptions(help, { from: { type: 'string', default: '.' } });
for (const experiment of experiments) {
  const result = readTable(experiment, readFileSync(join(from, `${experiment.name}.tsv`), 'utf8'));
  writeFileSync(new URL(`../${images}/${experiment.name}.svg`, import.meta.url), await drawFigure(result));
}
