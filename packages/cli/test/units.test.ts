import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Command } from 'commander';
import { afterAll, afterEach, expect, test, vi } from 'vitest';
import { ExitCode } from '../src/exit-code.ts';
import { buildProgram } from '../src/program/program.ts';
import { blockBytes, runSettings } from '../src/run/run-settings.ts';
import { byteCount, duration, type Setting, timerDuration, wholeSeconds } from '../src/settings/setting.ts';
import { settingValues } from '../src/settings/read-settings.ts';
import { runHere } from './run-here.ts';

const folder = mkdtempSync(join(tmpdir(), 'rserpool-units-'));
afterAll(() => rmSync(folder, { recursive: true }));
afterEach(() => void vi.unstubAllEnvs());

function flagValue(setting: Setting<unknown>, text: string): unknown {
  const given = { options: { it: [text] }, environment: {}, file: {}, warnings: [] };
  return settingValues(given, { it: setting }).it;
}

const time = duration('<time>', '', { minMs: 0 });
const advice = 'Write 30ms for milliseconds, or 30s for seconds.';

test('a bare number in a flag is rejected, with both spellings', async () => {
  const { code, stderr } = await runHere('proxy Web --timeout 30 --drain 30'.split(' '));
  expect(code).toBe(ExitCode.usage);
  expect(stderr).toContain(`--timeout: a time needs a unit. ${advice}`);
});

test('a bare number in a variable is rejected, with both spellings', async () => {
  vi.stubEnv('RSERPOOL_TIMEOUT', ' 30');
  const { code, stderr } = await runHere(['proxy', 'Web']);
  expect(code).toBe(ExitCode.usage);
  expect(stderr).toContain(`RSERPOOL_TIMEOUT: a time needs a unit. ${advice}`);
});

test.each(['0.5', '.5', '30000', '030'])('%s needs a unit', (text) => {
  expect(() => flagValue(time, text)).toThrow(`Write ${text}ms for milliseconds, or ${text}s for seconds.`);
});

test('0 needs no unit', () => {
  expect(flagValue(time, '0')).toBe(0);
});

// `proxy` without `--listen` ends before it opens anything.
test('bare milliseconds in a file get a warning where they are in effect', async () => {
  const file = join(folder, 'proxy.yaml');
  writeFileSync(file, 'timeout: 30\ndrain: 30\nconnect-timeout: 2\nbody-timeout: 0\n');
  const { stderr } = await runHere(['proxy', 'Web', '--connect-timeout', '2s', '--config', file]);
  expect(stderr.match(/[\w-]+: \d+ means .*? for seconds\./g)).toEqual([
    `timeout: 30 means milliseconds. ${advice}`,
  ]);
});

test('a bare number in a file that is too small is explained', async () => {
  const file = join(folder, 'top.yaml');
  writeFileSync(file, 'interval: 2\n');
  expect((await runHere(['top', '--config', file])).stderr).toContain("got '2', which means milliseconds");
});

const timer = timerDuration('<time>', '', { minMs: 0 });
const timerLimit = "24.8d, the limit of Node's timers";

test.each([
  'call Shop list --timeout',
  'dashboard --interval',
  'demo --interval',
  'ping --interval',
  'ping --wait',
  'proxy Web --connect-timeout',
  'proxy Web --drain',
  'proxy Web --leave-limit',
  'register Web tcp:127.0.0.1:1 --load-interval',
  'registrar --status-interval',
  'run --delay',
  'run --sshdelay',
  'serve echo --leave-when-idle',
  'status --for',
  'status --refresh',
  'top --interval',
])('%s rejects a time that no timer can hold', async (line) => {
  const words = line.split(' ');
  const { code, stderr } = await runHere([...words, '30d']);
  expect(code).toBe(ExitCode.usage);
  expect(stderr).toContain(`${words.at(-1)}: expected at most ${timerLimit}, got '30d'`);
});

test('a variable has the same limit', async () => {
  vi.stubEnv('RSERPOOL_LEAVE_LIMIT', '30d');
  expect((await runHere(['proxy', 'Web'])).stderr).toContain('RSERPOOL_LEAVE_LIMIT: expected at most 24.8d');
});

test('the longest timer is accepted, and other times have no limit', () => {
  expect(flagValue(timer, '2147483647ms')).toBe(2_147_483_647);
  expect(() => flagValue(timer, '2147483648ms')).toThrow(timerLimit);
  expect(flagValue(time, '30d')).toBe(2_592_000_000);
});

test('a file opens with a longer time, which is cut with a warning', async () => {
  const given = { options: {}, environment: {}, file: { timer: 3e9, time: 3e9 }, warnings: [] };
  expect(settingValues(given, { timer, time })).toEqual({ timer: 2_147_483_647, time: 3e9 });
  const file = join(folder, 'long.yaml');
  writeFileSync(file, 'leave-limit: 30d\ntimeout: 30d\ndrain: 30d\n');
  const { stderr } = await runHere(['proxy', 'Web', '--drain', '2s', '--config', file]);
  expect(stderr.match(/[\w-]+: 30d is cut to .*? timers/g)).toEqual([
    `leave-limit: 30d is cut to ${timerLimit}`,
  ]);
  expect(stderr).toContain('--listen');
});

test.each([
  ['delay', '0.5', 500],
  ['timeout', '30', { first: 30_000, largest: 30_000 }],
  ['timeout', '1d3h', { first: 97_200_000, largest: 97_200_000 }],
  ['time', '10m..2h', { first: 600_000, largest: 7_200_000 }],
  ['time', '30d', { first: 2_592_000_000, largest: 2_592_000_000 }],
  ['time', '5 min', { first: 300_000, largest: 300_000 }],
  ['memory', '2g..16G', { first: 2 * 2 ** 30, largest: 16 * 2 ** 30 }],
  ['maxOutput', '2GB', 2e9],
] as const)('%s of run takes %s', (name, text, value) => {
  expect(flagValue(runSettings[name], text)).toEqual(value);
});

test('a block counts small letters in thousands', () => {
  expect(['10k', '10K', '1m', '1M', '1MB'].map(blockBytes)).toEqual([10_000, 10_240, 1e6, 2 ** 20, 1e6]);
});

test('counts of bytes and of seconds may have a unit, and keep their range', () => {
  const bytes = byteCount('', { min: 0, max: 60_000 });
  expect(['1400', '1e3', '10kB', '1KiB'].map((text) => flagValue(bytes, text))).toEqual([
    1_400, 1_000, 10_000, 1_024,
  ]);
  expect(() => flagValue(bytes, '1MB')).toThrow('expected at most 60000, got "1MB"');
  const seconds = wholeSeconds('', { min: 0 });
  expect(['30', '30s', '5min'].map((text) => flagValue(seconds, text))).toEqual([30, 30, 300]);
  expect(() => flagValue(seconds, '500ms')).toThrow('expected a whole number, got "500ms"');
});

test('the help says where a bare number is seconds', async () => {
  const optionsOf = (command: Command): Command['options'] => [
    ...command.options,
    ...command.commands.flatMap(optionsOf),
  ];
  const options = optionsOf(await buildProgram(() => undefined));
  const inSeconds = options.filter(({ flags }) => flags.endsWith('<seconds>'));
  expect(inSeconds.length).toBeGreaterThan(20);
  expect(options.filter(({ description }) => description.includes('a bare number is'))).toEqual(inSeconds);
});
