import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Command } from 'commander';
import { Registrar } from 'rserpool';
import { afterAll, expect, onTestFinished, test, vi } from 'vitest';
import { ExitCode } from '../src/exit-code.ts';
import { buildProgram } from '../src/program/program.ts';
import { runHere } from './run-here.ts';

const folder = mkdtempSync(join(tmpdir(), 'rserpool-cli-retired-'));
afterAll(() => rmSync(folder, { recursive: true }));

function config(text: string): readonly string[] {
  writeFileSync(join(folder, 'config.yaml'), text);
  return ['--config', join(folder, 'config.yaml')];
}

const capture = fileURLToPath(
  new URL('../../capture/test/rsplib-mixed/rsplib-mixed.pcapng.gz', import.meta.url),
);
const decode = ['decode', capture, '--type', 'list-request'];

function ignoredText(name: string): string {
  return `config.yaml: ${name}: removed in 1.0, and ignored`;
}

/** Each command with the words that name it. */
function commandsBelow(parent: Command, words: readonly string[] = []): [readonly string[], Command][] {
  if (parent.commands.length === 0) return [[words, parent]];
  return parent.commands.flatMap((command) => commandsBelow(command, [...words, command.name()]));
}

test('every command rejects the flag of a retired entry as unknown', async () => {
  const commands = commandsBelow(await buildProgram(() => undefined));
  expect(commands.length).toBeGreaterThan(30);
  for (const [words] of commands) {
    const { code, stderr } = await runHere([...words, '--compatibility', '0.2']);
    expect(code, words.join(' ')).toBe(ExitCode.usage);
    expect(stderr, words.join(' ')).toContain("unknown option '--compatibility'");
  }
});

test.each(['registrar', 'ping', 'dump', 'sim list'])(
  "%s rejects a file with 'compatibility', which had an effect",
  async (command) => {
    const end = await runHere([...command.split(' '), ...config('compatibility: 0.2')]);
    expect(end.code).toBe(ExitCode.usage);
    expect(end.stderr).toContain('config.yaml: compatibility: removed in 1.0. Remove it');
  },
);

test.each(['compatibility: 0.2', 'profile: rsplib'])('decode warns of "%s" in a file', async (entry) => {
  const { code, stderr } = await runHere([...decode, ...config(entry)]);
  expect(code).toBe(ExitCode.ok);
  expect(stderr).toContain(ignoredText(entry.replace(/:.*/, '')));
});

// Each command ends with an error of its own before it opens anything.
test.each([
  ['proxy Web', 'keep-lost'],
  ['proxy Web', 'test-silent'],
  ['sara dispatcher --dead-after 1s --suspect-after 2s', 'keep-rtsp-sessions'],
  ['serve echo --cookie-max-age 1s', 'cookie-encrypt'],
])("%s warns of '%s' in a file", async (line, name) => {
  const { stderr } = await runHere([...line.split(' '), ...config(`${name}: true`)]);
  expect(stderr).toContain(ignoredText(name));
});

test("a registrar warns of 'max-bad-reports' in a file, and reads the other entries", async () => {
  const start = vi.spyOn(Registrar, 'start').mockRejectedValue(new Error('not started'));
  onTestFinished(() => start.mockRestore());
  const { stderr } = await runHere(['registrar', ...config('id: 161\nmax-bad-reports: 5')]);
  expect(stderr).toContain(ignoredText('max-bad-reports'));
  expect(start.mock.lastCall?.[0]).toMatchObject({ registrarId: 161 });
});

test('the retired entry of one command is unknown to another', async () => {
  const { code, stderr } = await runHere(['ping', ...config('max-bad-reports: 5')]);
  expect([code, stderr]).toEqual([ExitCode.usage, expect.stringContaining('unknown entry max-bad-reports')]);
});
