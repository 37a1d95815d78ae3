import { mkdtempSync, readFileSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { ExitCode } from '../../../cli/src/exit-code.ts';
import { endAll, runCli } from '@rserpool/testkit/cli-process';
import { runHere } from '../../../cli/test/run-here.ts';

const folder = mkdtempSync(join(tmpdir(), 'rserpool-sim-'));
afterAll(() => rmSync(folder, { recursive: true }));
afterAll(endAll);

const aMinute = ['--quick', '--set', 'warmUpMs=600000', '--set', 'measuredMs=60000'];

test('sim run writes a figure and its table, from which sim report makes a page', async () => {
  const run = await runCli(['sim', 'run', 'planetlab', '--output', folder, ...aMinute]);
  expect(run).toMatchObject({ code: ExitCode.ok, stderr: '' });
  expect(run.stdout).toMatch(
    /^A failure on another continent .*\n {2}changed: .*measuredMs=60000\n {2}\w+ +Requests are handled faster/,
  );
  const table = readFileSync(join(folder, 'planetlab.tsv'), 'utf8');
  expect(table).toMatch(
    /^# rserpool sim run planetlab .*\n# rserpool \d.*, commit .+\n# Seeds .*\n# changes: .*\npenalty\tphase\tseed\tutilization\t/,
  );

  const report = await runCli(['sim', 'report', 'planetlab', '--output', folder]);
  expect(report).toMatchObject({ code: ExitCode.ok, stderr: '' });
  expect(readdirSync(folder).sort()).toEqual(['planetlab.svg', 'planetlab.tsv', 'report.html', 'runs.jsonl']);
  expect(readFileSync(join(folder, 'planetlab.tsv'), 'utf8')).toBe(table);
});

test('sim check fails if something is not true that should be: nobody is faster where there is no distance', async () => {
  const near = ['--set', 'wanDelayMs=0', '--set', 'lanDelayMs=0'];
  const { code, stdout } = await runCli(['sim', 'check', 'planetlab', ...aMinute, ...near]);
  expect(stdout).toContain('  FALSE  Requests are handled faster with the penalty');
  expect(code).toBe(ExitCode.failure);
});

test.each([
  [['run', 'moon'], "unknown figure 'moon': expected one of wan-delay, "],
  [
    ['run', 'disaster', '--set', 'lanDelayMs=far'],
    "lanDelayMs: expected milliseconds from 0 to 1e11, got 'far'",
  ],
  [['run', 'disaster', '--set', 'loadPerDistanceMs=1'], 'disaster varies loadPerDistanceMs itself'],
  [['run', 'disaster', '--vary', 'elements=5,10'], 'disaster varies elements itself'],
  [
    ['run', 'disaster', '--set', 'targetUtilization=60'],
    'targetUtilization: expected a share above 0, where 1 is 100 %',
  ],
  [['run', 'disaster', '--set', 'measuredMs=60'], 'measuredMs: expected milliseconds from 1000'],
  [['run', '--vary', 'users=10,10'], 'users: expected each value once'],
  [['run', '--vary', 'users=10,20', '--set', 'users=5'], 'users: expected either one value or one list'],
  [['run', './missing.mjs'], './missing.mjs: no such file'],
  [['check', '--precision', '0'], "--precision: expected a number of percentage points above 0, got '0'"],
])('sim %j is wrong usage', async (args, message) => {
  const { code, stderr } = await runHere(['sim', ...args]);
  expect(stderr).toContain(message);
  expect(code).toBe(ExitCode.usage);
});
