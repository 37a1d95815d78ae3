// Runs the tests that earlier releases had for their public interfaces, unchanged, against the packed build of this work tree.
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { readOptions, refuse } from '../../scripts/command-line.ts';
import { acceptedFailures } from './old-tests/accepted-failures.ts';
import { chosenFiles } from './old-tests/chosen-files.ts';
import { extractTests, installPacked } from './old-tests/install.ts';
import { nameOf, problemsOf, strayEntries } from './old-tests/judge.ts';
import type { TestFile } from './old-tests/judge.ts';
import { TestRunner } from './old-tests/test-runner.ts';

const help = `Usage: npm run test:releases -- [--only TEXT]... [--skip TEXT]...

Runs the tests of earlier releases against the packed build of this tree.
It needs Linux, for a network namespace, and a clone with its history.

  --only TEXT   only files whose name has this text, such as "6cb51ea1 rserpool/calls"
  --skip TEXT   leave out the files whose name has this text
`;

/** Some old tests race against timers of 50 ms, which a busy machine loses, and they cannot be mended any more. */
const maxRepeats = 2;
/** When more files fail, the machine is not the reason. */
const maxRepeatedFiles = 10;

/** Old tests use default ports, multicast, and an address beside loopback. */
const ownNetwork = join(import.meta.dirname, '../own-network');

const options = readOptions(help, {
  only: { type: 'string', multiple: true, default: [''] },
  skip: { type: 'string', multiple: true, default: [] },
  'in-namespace': { type: 'boolean', default: false },
});
const matches = (file: TestFile, texts: readonly string[]): boolean =>
  texts.some((text) => nameOf(file).includes(text));
const files = chosenFiles.filter((file) => matches(file, options.only) && !matches(file, options.skip));
if (files.length === 0) refuse(`--only: expected a part of one of ${chosenFiles.map(nameOf).join(', ')}`);
process.exit(options['in-namespace'] ? await judgeInFolder() : restartInNamespace());

/** @returns the exit code */
function restartInNamespace(): number {
  const asRoot = process.getuid?.() === 0 ? [] : ['--map-root-user'];
  const script = [process.execPath, ...process.execArgv, ...process.argv.slice(1), '--in-namespace'];
  const env = Object.fromEntries(
    Object.entries(process.env).filter(([name]) => !name.startsWith('RSERPOOL_')),
  );
  const args = [...asRoot, ownNetwork, ...script];
  const { status, error } = spawnSync('unshare', args, { env, stdio: 'inherit' });
  if (error !== undefined) refuse(`cannot make a network namespace: ${error.message}`);
  return status ?? 1;
}

/** @returns the exit code */
async function judgeInFolder(): Promise<number> {
  const folder = mkdtempSync(join(tmpdir(), 'rserpool-old-tests-'));
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
  const project = installPacked(folder);
  for (const release of new Set(files.map((file) => file.release))) extractTests(project, release);
  process.chdir(project);

  await using runner = await TestRunner.start(project, files);
  const failed = await failuresAmong(runner, files);
  const isRepeated = failed.size <= maxRepeatedFiles;
  for (let repeat = 0; isRepeated && repeat < maxRepeats; repeat++)
    for (const [file, problems] of failed) {
      console.log(`\n${nameOf(file)} runs again, alone, after:\n${problems.join('\n')}`);
      const again = (await failuresAmong(runner, [file])).get(file);
      if (again === undefined) failed.delete(file);
      else failed.set(file, again);
    }

  const problems = [...strayEntries(acceptedFailures, chosenFiles), ...[...failed.values()].flat()];
  for (const problem of problems) console.log(`\nFAILED ${problem}`);
  console.log(`\n${files.length - failed.size} of ${files.length} files of earlier releases are as expected`);
  return problems.length === 0 ? 0 : 1;
}

async function failuresAmong(
  runner: TestRunner,
  some: readonly TestFile[],
): Promise<Map<TestFile, string[]>> {
  const failed = new Map<TestFile, string[]>();
  for (const [file, result] of await runner.run(some)) {
    const problems = problemsOf(file, result, acceptedFailures);
    if (problems.length > 0) failed.set(file, problems);
  }
  return failed;
}
