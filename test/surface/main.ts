import { readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { builtRelease, recentReleases, releases } from '@rserpool/testkit/releases';
import { readOptions } from '../../scripts/command-line.ts';
import { brokenTypes } from './broken-types.ts';
import { commandSurface } from './command.ts';
import { modulesOf } from './declarations.ts';
import { environmentSurface } from './environment.ts';
import { parseReport, reportText, without } from './report.ts';
import { sctpInternalsProblems } from './sctp-internals.ts';
import { typeSurface } from './types.ts';

const help = `Fails if something that programs may rely on has disappeared: an export, member, argument, command, flag, default
of a flag, environment variable, route or metric of test/surface/promised.txt. It also fails if, compared with one of
the last two releases, an argument has become narrower or a result has lost something. So that nothing stays
unguarded, it fails on a name that the report lacks. And it fails if SCTP's published types reach more or less of
its internals than test/surface/sctp-internals.txt lists.

  npx tsx test/surface/main.ts          checks the built packages
  npx tsx test/surface/main.ts --add    adds what is new to the report instead

Options
  --all-releases  compare the types with every release since 0.2.0
  --tree FOLDER   another built work tree, such as that of a release

Exit code 1: something is gone, has changed or is not recorded; 2: wrong options.
`;

const heading = `# What the releases offer. Written by "npx tsx test/surface/main.ts --add", which never removes anything.
# name? may be left out; name(2) takes two arguments; name=text can be this text; --flag= takes a value;
# --flag:10s has this default.
`;

const { add, tree, ...options } = readOptions(help, {
  'all-releases': { type: 'boolean', default: false },
  add: { type: 'boolean', default: false },
  tree: { type: 'string', default: fileURLToPath(new URL('../..', import.meta.url)) },
});
const report = new URL('promised.txt', import.meta.url);
const promised = parseReport(readFileSync(report, 'utf8'));
const withdrawn = parseReport(readFileSync(new URL('withdrawn.txt', import.meta.url), 'utf8'));
const sctpInternals = parseReport(readFileSync(new URL('sctp-internals.txt', import.meta.url), 'utf8'));
const modules = modulesOf(tree);
const present = [
  ...typeSurface(modules),
  ...(await commandSurface(tree)),
  ...(await environmentSurface(tree)),
];
// The report keeps the names that it has of modules that users cannot install, but gets no further ones.
const unpacked = new Set(modules.filter(({ isPacked }) => !isPacked).map(({ name }) => name));
const offered = present.filter(([owner]) => !unpacked.has(owner.split(' ')[0] ?? ''));
const added = without(offered, [...promised, ...withdrawn]);

if (add) writeFileSync(report, heading + reportText([...promised, ...added]));
else {
  const gone = without(promised, [...present, ...withdrawn]);
  const changed: string[] = [];
  const compared = options['all-releases'] ? releases.slice(releases.indexOf('1cb8fd47')) : recentReleases;
  for (const release of compared)
    changed.push(
      ...brokenTypes((await builtRelease(release)).root, tree).map((text) => `since ${release}: ${text}\n`),
    );
  console.log(
    `${promised.length} promised, ${gone.length} gone, ${changed.length} changed, ${added.length} new`,
  );
  process.stdout.write(reportText(gone) + changed.join(''));
  if (added.length > 0)
    process.stdout.write(
      `Not recorded; "npm run surface -- --add" promises these for good:\n${reportText(added)}`,
    );
  if (gone.length + changed.length + added.length > 0) process.exitCode = 1;
  for (const problem of sctpInternalsProblems(modules, sctpInternals)) {
    process.stdout.write(problem);
    process.exitCode = 1;
  }
}
