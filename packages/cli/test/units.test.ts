import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Command } from 'commander';
import { afterAll, afterEach, expect, test, vi } from 'vitest';
import { ExitCode } from '../src/exit-code.ts';
import { buildProgram } from '../src/program/program.ts';
import { blockBytes, runSettings } from '../src/run/run-settings.ts';
import { byteCount, duration, type Setting, wholeSeconds } from '../src/settings/setting.ts';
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

test.each([
  ['delay', '0.5', 500],
  ['timeout', '30', { first: 30_000, largest: 30_000 }],
  ['timeout', '1d3h', { first: 97_200_000, largest: 97_200_000 }],
  ['time', '10m..2h', { first: 600_000, largest: 7_200_000 }],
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
