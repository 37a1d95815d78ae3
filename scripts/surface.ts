import { readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { readOptions } from './command-line.ts';
import { commandSurface } from './surface/command.ts';
import { environmentSurface } from './surface/environment.ts';
import { parseReport, reportText, without } from './surface/report.ts';
import { typeSurface } from './surface/types.ts';

const help = `Fails if something that programs may rely on has disappeared: an export, member, argument, command, flag,
environment variable, route or metric of scripts/surface/promised.txt. Additions never fail it.

  npx tsx scripts/surface.ts          checks the built packages
  npx tsx scripts/surface.ts --add    adds what is new to the report instead; a step of each release

Options
  --tree FOLDER   another built work tree, such as that of a release

Exit code 1: something is gone; 2: wrong options.
`;

const heading = `# What the releases offer. Written by "npx tsx scripts/surface.ts --add", which never removes anything.
# name? may be left out; name(2) takes two arguments; name=text can be this text; --flag= takes a value.
`;

const { add, tree } = readOptions(help, {
  add: { type: 'boolean', default: false },
  tree: { type: 'string', default: fileURLToPath(new URL('..', import.meta.url)) },
});
const report = new URL('surface/promised.txt', import.meta.url);
const promised = parseReport(readFileSync(report, 'utf8'));
const withdrawn = parseReport(readFileSync(new URL('surface/withdrawn.txt', import.meta.url), 'utf8'));
const present = [...typeSurface(tree), ...(await commandSurface(tree)), ...(await environmentSurface(tree))];

if (add) writeFileSync(report, heading + reportText(without([...promised, ...present], withdrawn)));
else {
  const gone = without(promised, [...present, ...withdrawn]);
  console.log(`${promised.length} promised, ${gone.length} gone, ${without(present, promised).length} new`);
  process.stdout.write(reportText(gone));
  if (gone.length > 0) process.exitCode = 1;
}
