// A step or a test file that no layer of .ci/long has would only ever run at night.
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';

const root = fileURLToPath(new URL('../..', import.meta.url));
const layers = readFileSync(`${root}.ci/layers`, 'utf8').match(/(?<=^layer )\w+/gm) ?? [];
const linesOf = (program: string, ...args: string[]): string[] =>
  execFileSync(program, args, { cwd: root, encoding: 'utf8' }).trim().split('\n');

/** The words of each step's command, by the step's name. */
function stepsOf(...selection: string[]): Map<string, string[]> {
  const lines = linesOf('bash', '.ci/long', '--list', ...selection).map((line) => line.split(/ +/));
  return new Map(lines.map(([name = '', ...command]) => [name, command]));
}

const longTestFiles = (kind: string): string[] => linesOf('git', 'ls-files', `*.${kind}.test.ts`);
const foldersIn = (command: readonly string[] = []): string[] => command.filter((word) => word.endsWith('/'));

test('the layers together have every step of the whole run, except those that install', () => {
  const whole = [...stepsOf().keys()].filter((name) => name !== 'install' && name !== 'peers');
  expect([...stepsOf(...layers).keys()]).toEqual(whole);
});

test('without a layer, no test is left out', () => {
  expect([...stepsOf().values()].flatMap((command) => foldersIn(command))).toEqual([]);
});

test.each(['slow', 'timed'])('each %s test file runs in exactly one layer', (kind) => {
  const folders = layers.flatMap((layer) => foldersIn(stepsOf(layer).get(`test:${kind}`)));
  for (const file of longTestFiles(kind))
    expect([file, folders.filter((folder) => file.includes(folder)).length]).toEqual([file, 1]);
});

test('rpc has the checks of calls, and none of SARA or SCTP', () => {
  const steps = stepsOf('rpc');
  expect([...steps.keys()].filter((name) => name.startsWith('mutations:'))).toEqual([
    'mutations:calls',
    'mutations:steps',
  ]);
  expect(steps.get('test:slow')).toContain('packages/rserpool/');
  expect(steps.get('test:slow')).not.toContain('packages/sara/');
});
