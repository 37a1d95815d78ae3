import { readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { builtRelease, lastRelease } from '@rserpool/testkit/releases';
import { readOptions } from '../../../scripts/command-line.ts';
import { brokenTypes } from './broken-types.ts';
import { commandSurface } from './command.ts';
import { modulesOf } from './declarations.ts';
import { environmentSurface } from './environment.ts';
import { readReport, reportText, without, withoutMembersOf } from './report.ts';
import { typeSurface } from './types.ts';

const help = `Fails if something that programs may rely on has disappeared: an export, member, argument, command, flag, default
of a flag, environment variable, route or metric of test/product/surface/promised.txt, unless withdrawn.txt has it. It also
fails if, compared with the last release, an argument has become narrower or a result has lost something, unless
changed-types.txt has that line. So that nothing stays unguarded, it fails on a name that the report lacks.

  node test/product/surface/main.ts          checks the built packages
  node test/product/surface/main.ts --add    adds what is new to the report instead

Options
  --tree FOLDER  another built work tree, such as that of a release

Exit code 1: something is gone, has changed or is not recorded; 2: wrong options.
`;

const heading = `# What users may rely on. Written by "node test/product/surface/main.ts --add", which never removes anything.
# name? may be left out; name(2) takes two arguments; name=text can be this text; --flag= takes a value;
# --flag:10s has this default.
`;

const { add, tree } = readOptions(help, {
  add: { type: 'boolean', default: false },
  tree: { type: 'string', default: fileURLToPath(new URL('../../..', import.meta.url)) },
});
const [promised, withdrawn] = [readReport('promised.txt'), readReport('withdrawn.txt')];
const present = [
  ...typeSurface(modulesOf(tree)),
  ...(await commandSurface(tree)),
  ...(await environmentSurface(tree)),
];
const added = without(present, promised);

if (add)
  writeFileSync(new URL('promised.txt', import.meta.url), heading + reportText([...promised, ...added]));
else {
  const missing = without(promised, present);
  const gone = without(withoutMembersOf(missing, missing), withdrawn);
  const withdrawnMembers = new Set(
    withdrawn.flatMap(([owner, name]) => (/ (type|value) /.test(owner) ? name : [])),
  );
  const accepted = readFileSync(new URL('changed-types.txt', import.meta.url), 'utf8').split(/\r?\n/);
  const changes = brokenTypes((await builtRelease(lastRelease)).root, tree, withdrawnMembers);
  const changed = changes.filter((change) => !accepted.includes(change));
  console.log(
    `${promised.length} promised, ${gone.length} gone, ${changed.length} changed, ${added.length} new`,
  );
  process.stdout.write(reportText(gone));
  for (const change of changed) console.log(change);
  if (added.length > 0)
    process.stdout.write(`Not recorded; "npm run surface -- --add" promises these:\n${reportText(added)}`);
  if (gone.length + changed.length + added.length > 0) process.exitCode = 1;
}
