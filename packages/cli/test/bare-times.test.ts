import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Command, Option } from 'commander';
import { afterAll, afterEach, expect, test, vi } from 'vitest';
import { buildProgram } from '../src/program/program.ts';
import { runHere } from './run-here.ts';

const folder = mkdtempSync(join(tmpdir(), 'rserpool-bare-times-'));
afterAll(() => rmSync(folder, { recursive: true }));
afterEach(() => void vi.unstubAllEnvs());

/** The settings that a line is warned of. `proxy` without `--listen` ends before it opens anything. */
async function warned(line: string, ...paths: string[]): Promise<readonly string[]> {
  const { stderr } = await runHere([...line.split(' '), ...paths]);
  return Array.from(stderr.matchAll(/([\w-]+): [\d.]+ means/g), ([, source = '']) => source);
}

test.each([
  ['proxy Web --timeout 30 --drain 30', ['--timeout']],
  ['proxy Web --timeout 30000 --drain 30000', ['--drain']],
  ['proxy Web --connect-timeout 2 --timeout 600 --drain 5000', ['--connect-timeout', '--timeout', '--drain']],
  ['proxy Web --timeout 30ms --drain 30000s', []],
  ['proxy Web --connect-timeout 250 --timeout 1500 --drain 3600', []],
  ['proxy Web --drain 0', []],
  ['proxy Web --timeout 30 --timeout 30s', []],
  ['proxy Web --timeout 30 --log-level error', []],
  ['run --dry-run --time 5000..20000 --delay 200 --keep 600 true ::: 1', ['--delay', '--time']],
  ['run --dry-run --timeout 7200 --delay 0.5 true ::: 1', []],
])('%s warns of %j', async (line, sources) => {
  expect(await warned(line)).toEqual(sources);
});

test('variables and files are warned of where they are in effect', async () => {
  const file = join(folder, 'proxy.yaml');
  writeFileSync(file, 'timeout: 30\ndrain: "30000"\nconnect-timeout: 2\n');
  vi.stubEnv('RSERPOOL_TIMEOUT', '20');
  expect(await warned('proxy Web --connect-timeout 2s --config', file)).toEqual([
    'RSERPOOL_TIMEOUT',
    'drain',
  ]);
});

test('a warning names both meanings, and changes neither output nor exit code', async () => {
  expect(await runHere('run --dry-run --timeout 30000 echo ::: a'.split(' '))).toEqual({
    code: 0,
    stdout: 'echo a',
    stderr: expect.stringContaining('30000 means 30000 seconds; write 30000ms for milliseconds') as unknown,
  });
});

test('a bare number that is too small is explained', async () => {
  expect((await runHere(['top', '--interval', '2'])).stderr).toContain("got '2', which means milliseconds");
});

test('the help of every time says what a bare number is', async () => {
  const optionsOf = (command: Command): readonly Option[] => [
    ...command.options,
    ...command.commands.flatMap(optionsOf),
  ];
  // The TTL of DNS is a count of seconds, and takes no unit.
  const times = optionsOf(await buildProgram(() => undefined)).filter(
    ({ flags, long }) => /<(ms|seconds)>/.test(flags) && long !== '--ttl',
  );
  expect(times.length).toBeGreaterThan(50);
  for (const { flags, description } of times)
    expect(description).toContain(`a bare number is ${flags.endsWith('<ms>') ? 'milliseconds' : 'seconds'}`);
});
