import pLimit from 'p-limit';
import * as today from 'rserpool';
import { integerFrom, readOptions, refuse } from '../../../scripts/command-line.ts';
import { released } from '../libraries.ts';
import { readAlwaysWrong, writeAlwaysWrong } from './always-wrong.ts';
import { compare } from './compare.ts';
import type { Verdict } from './compare.ts';
import { programs } from './programs.ts';
import type { Program } from './programs.ts';

const help = `Ends the sessions of generated programs, and fails if a program is right on the last release but not on this tree's build.

  --only PATTERN   the programs whose name, SERVER/CLIENT/ENDING/BACKLOG, matches this regular expression
  --mixed          with a peer of that release on one side; each program gets one of the two pairs
  --turn N         shifts which transport and pair each program gets (default: 0)
  --verbose        also print the programs that are wrong on the release too
  --record         write the list of those programs

Without --only, --turn, --verbose and --record, the programs of that list are left out.
`;
const options = readOptions(help, {
  only: { type: 'string' },
  mixed: { type: 'boolean', default: false },
  turn: { type: 'string' },
  verbose: { type: 'boolean', default: false },
  record: { type: 'boolean', default: false },
});
const versions = options.mixed ? 'mixed' : 'same';
const turn = integerFrom(0, 'turn', options.turn ?? '0');
const isRecordedRun = options.only === undefined && options.turn === undefined;
if (options.record && !isRecordedRun) refuse('--record: cannot be combined with --only or --turn');

const usesRecord = isRecordedRun && !options.record && !options.verbose;
const leftOut = usesRecord ? readAlwaysWrong(versions) : new Set();
if (leftOut === undefined)
  console.log('The recorded list is outdated, so all programs run. Write it with --record.');
const chosen = programs.filter(
  ({ name }) => new RegExp(options.only ?? '').test(name) && !leftOut?.has(name),
);
if (chosen.length === 0) refuse(`--only: no program matches '${options.only}'`);

const libraries = { today, released: released.pools };
const results = new Map<Program, Verdict['result']>();
const programsThatAre = (result: Verdict['result']): Program[] =>
  chosen.filter((program) => results.get(program) === result);

async function verdictOf(program: Program): Promise<Verdict> {
  try {
    return await compare(program, libraries, versions, turn);
  } catch (error) {
    return { result: 'broken', text: `${program.name}: ${String(error)}` };
  }
}

function report(program: Program, { result, text }: Verdict): void {
  results.set(program, result);
  if (result === 'broken' || (options.verbose && result !== 'right')) console.log(`${result}: ${text}`);
}

// The programs mostly wait, so many run at once.
const suspects: Program[] = [];
await pLimit(60).map(chosen, async (program) => {
  const verdict = await verdictOf(program);
  if (verdict.result === 'broken') {
    console.log(`to be repeated: ${verdict.text}`);
    suspects.push(program);
  } else report(program, verdict);
});

// That load can take the last 400 ms of a drain from any version. Without it, a suspect must pass three times out of three.
await pLimit(3).map(suspects, async (program) => {
  const verdicts = await Promise.all([verdictOf(program), verdictOf(program), verdictOf(program)]);
  report(program, verdicts.find(({ result }) => result === 'broken') ?? verdicts[0]);
});

const counts = (['right', 'wrong on the release too', 'broken'] as const).map(
  (result) => `${programsThatAre(result).length} ${result}`,
);
console.log(`${counts.join(', ')}, ${leftOut?.size ?? 0} left out as recorded`);
if (options.record) writeAlwaysWrong(versions, programsThatAre('wrong on the release too'));
process.exit(programsThatAre('broken').length === 0 ? 0 : 1);
