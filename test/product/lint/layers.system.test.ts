// A test file that no step of .ci/long has would never run, and a step that no layer has would run only before a release.
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const layers = readFileSync(`${root}.ci/layers`, 'utf8').match(/(?<=^layer )\w+/gm) ?? [];
const linesOf = (program: string, ...args: string[]): string[] =>
  execFileSync(program, args, { cwd: root, encoding: 'utf8' }).trim().split('\n');

/** The words of each step's command, by the step's name. */
function stepsOf(script: string, ...selection: string[]): Map<string, string[]> {
  const lines = linesOf('bash', `.ci/${script}`, '--list', ...selection).map((line) => line.split(/ +/));
  return new Map(lines.map(([name = '', ...command]) => [name, command]));
}

test('the layers together have every step of the whole run', () => {
  expect(stepsOf('long', ...layers)).toEqual(stepsOf('long'));
});

test.each(['run', 'long', 'search'])('each step of .ci/%s is in exactly one part', (script) => {
  const parts = linesOf('bash', `.ci/${script}`, '--parts');
  const names = parts.flatMap((part) => [...stepsOf(script, `--part=${part}`).keys()]);
  expect(names.toSorted()).toEqual([...stepsOf(script).keys()].toSorted());
});

test.each(['slow', 'timed'])('each %s test file runs in exactly one step', (kind) => {
  const commands = [...stepsOf('long', `test:${kind}:*`).values()];
  const folders = commands.flat().filter((word) => word.endsWith('/'));
  // The trial has a mode of its own.
  const files = linesOf('git', 'ls-files', `*.${kind}.test.ts`, ':!test/faults/trial/*.timed.test.ts');
  expect(files).not.toEqual([]);
  for (const file of files)
    expect([file, folders.filter((folder) => file.includes(folder)).length]).toEqual([file, 1]);
});

test.each(['slow', 'timed'])(
  'each %s test file that can run over SCTP does so in exactly one step',
  (kind) => {
    const commands = ['long', 'search'].flatMap((script) => [
      ...stepsOf(script, `test:sctp-${kind}:*`).values(),
    ]);
    const folders = commands.flat().filter((word) => word.endsWith('/'));
    const files = linesOf('npx', 'vitest', 'list', '--filesOnly', '--mode', 'sctp', '--project', kind);
    expect(files.length).toBeGreaterThan(10);
    for (const file of files)
      expect([file, folders.filter((folder) => file.includes(folder)).length]).toEqual([file, 1]);
  },
);

test('rpc has the checks of calls, and none of SARA or SCTP', () => {
  const names = [...stepsOf('long', 'rpc').keys()];
  expect(names.filter((name) => name.startsWith('test:'))).toEqual([
    'test:slow:rpc',
    'test:tls',
    'test:timed:rpc',
    'test:sctp',
  ]);
  expect(names).toContain('pages');
  expect(names).not.toContain('lab');
});
