import { hash } from 'node:crypto';
import { pathToFileURL } from 'node:url';
import { builtRelease } from '@rserpool/testkit/releases';
import type { Release } from '@rserpool/testkit/releases';
import pLimit from 'p-limit';
import * as today from 'rserpool';
import { integerFrom, readOptions, refuse } from '../../../scripts/command-line.ts';
import { compare, mixedVersions, sameVersion } from './compare.ts';
import type { Verdict } from './compare.ts';
import { programs } from './programs.ts';
import type { Program } from './programs.ts';
import type { Library } from './run-program.ts';

const help = `Ends the sessions of generated programs, and fails if a program is right on 0.5.0 or 0.6.0 but not on this tree's build.

  --only PATTERN   the programs whose name, SERVER/CLIENT/ENDING/BACKLOG, matches this regular expression
  --mixed          with a peer of either release on one side; each program gets one of the four pairs
  --turn N         shifts which transport and pair each program gets (default: 0)
  --verbose        also print the programs that are wrong on the releases too
`;
const options = readOptions(help, {
  only: { type: 'string', default: '' },
  mixed: { type: 'boolean', default: false },
  turn: { type: 'string', default: '0' },
  verbose: { type: 'boolean', default: false },
});
const firstTurn = integerFrom(0, 'turn', options.turn);
const chosen = programs.filter(({ name }) => new RegExp(options.only).test(name));
if (chosen.length === 0) refuse(`--only: no program matches '${options.only}'`);

const load = async (release: Release): Promise<Library> =>
  (await import(pathToFileURL((await builtRelease(release)).library).href)) as Library;
const libraries = { today, '0.5.0': await load('a936db05'), '0.6.0': await load('8e584990') };
const comparisons = options.mixed ? mixedVersions : [sameVersion];
const settings = (['sctp-udp', 'tcp'] as const).flatMap((transport) =>
  comparisons.map((comparison) => ({ transport, comparison })),
);
const counts = { right: 0, 'wrong on the releases too': 0, broken: 0 };

async function verdictOf(program: Program): Promise<Verdict> {
  const turn = firstTurn + hash('sha256', program.name, 'buffer').readUInt8();
  const setting = settings[turn % settings.length];
  if (setting === undefined) throw new Error('There is no setting to run programs in.');
  try {
    return await compare(program, setting.comparison, libraries, setting.transport);
  } catch (error) {
    return { result: 'broken', text: `${program.name}: ${String(error)}` };
  }
}

function report({ result, text }: Verdict): void {
  counts[result]++;
  if (result === 'broken' || (options.verbose && result !== 'right')) console.log(`${result}: ${text}`);
}

// The programs mostly wait, so many run at once.
const suspects: Program[] = [];
await pLimit(60).map(chosen, async (program) => {
  const verdict = await verdictOf(program);
  if (verdict.result === 'broken') {
    console.log(`to be repeated: ${verdict.text}`);
    suspects.push(program);
  } else report(verdict);
});

// That load can take the last 400 ms of a drain from any version. Without it, a suspect must pass three times out of three.
await pLimit(3).map(suspects, async (program) => {
  const verdicts = await Promise.all([verdictOf(program), verdictOf(program), verdictOf(program)]);
  report(verdicts.find(({ result }) => result === 'broken') ?? verdicts[0]);
});
console.log(
  Object.entries(counts)
    .map(([result, count]) => `${count} ${result}`)
    .join(', '),
);
process.exit(counts.broken === 0 ? 0 : 1);
