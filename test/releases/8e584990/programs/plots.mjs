// An experiment with `plotTitle` and `label`: the plot shows them, and the table keeps the values.
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';

writeFileSync(
  'own.mjs',
  `const level = (name, value, label) => ({ value, label, change: () => ({ [name]: value }) });
  export default {
    name: 'own', figure: 'Ours', title: 'Terminal heading', plotTitle: 'Plot heading', about: 'Three policies.',
    scenario: { measuredMs: 30_000 },
    x: { name: 'load', title: 'Load', levels: [level('targetUtilization', 0.2), level('targetUtilization', 0.4)] },
    curves: [{
      name: 'policy', title: 'Policy',
      levels: [level('policy', 'least-used', 'Adaptive'), level('policy', 'random', 'Static'), level('policy', 'round-robin', 'Static')],
    }],
    panels: [{ measure: 'speed', range: [0, 100] }],
    statements: [],
  };`,
);
const line =
  'node_modules/@rserpool/cli/bin/rserpool.js sim run ./own.mjs --repetitions 1 --workers 1 --quiet --stall-timeout 200s --output .';
const outputs = {
  terminal: execFileSync(process.execPath, line.split(' '), { encoding: 'utf8' }),
  plot: readFileSync('own.svg', 'utf8'),
  table: readFileSync('own.tsv', 'utf8'),
};
const texts = ['Terminal heading', 'Plot heading', 'least-used', 'Adaptive', 'Static (random)'];
for (const [name, output] of Object.entries(outputs))
  console.log(
    name,
    texts.filter((text) => output.includes(text)),
  );
