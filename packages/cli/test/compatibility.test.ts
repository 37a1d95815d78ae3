// The setting `compatibility`, outside of `run`.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Command } from 'commander';
import { Registrar, silent } from 'rserpool';
import { afterAll, afterEach, expect, onTestFinished, test, vi } from 'vitest';
import { ExitCode } from '../src/exit-code.ts';
import { buildProgram } from '../src/program/program.ts';
import { runHere } from './run-here.ts';

const folder = mkdtempSync(join(tmpdir(), 'rserpool-cli-compatibility-'));
afterAll(() => rmSync(folder, { recursive: true }));
afterEach(() => void vi.unstubAllEnvs());

function config(text: string): readonly string[] {
  writeFileSync(join(folder, 'config.yaml'), text);
  return ['--config', join(folder, 'config.yaml')];
}

test('every command takes it', async () => {
  const leaves = (command: Command): readonly Command[] =>
    command.commands.length === 0 ? [command] : command.commands.flatMap(leaves);
  const lacking = leaves(await buildProgram(() => undefined)).filter(
    ({ options }) => !options.some(({ long }) => long === '--compatibility'),
  );
  expect(lacking.map((command) => command.name())).toEqual([]);
});

test('a wrong value is an error that names its place', async () => {
  const refusal = (place: string) => ({
    code: ExitCode.usage,
    stderr: expect.stringContaining(`${place}: expected 0.1`) as unknown,
  });
  expect(await runHere(['ping', '--compatibility', '0.1.0'])).toMatchObject(refusal('--compatibility'));
  expect(await runHere(['ping', ...config('compatibility: 1')])).toMatchObject(
    refusal('yaml: compatibility'),
  );
  vi.stubEnv('RSERPOOL_COMPATIBILITY', 'true');
  expect(await runHere(['completion', 'bash'])).toMatchObject(refusal('RSERPOOL_COMPATIBILITY'));
});

test.each(['ping', 'terminal', 'fractal'])(
  '%s --deadline does not wait for an unknown pool',
  async (name) => {
    const registrar = await Registrar.start({ asap: '127.0.0.1:0', enrp: '127.0.0.1:0', log: silent });
    onTestFinished(() => registrar.stop());
    const line = [name, '--registrar', registrar.asapAddress, '--deadline', '1h'];
    expect(await runHere([...line, '--compatibility', '0.1'])).toMatchObject({ code: ExitCode.unknownPool });
  },
);

test('it reaches the library from a configuration file', async () => {
  const start = vi.spyOn(Registrar, 'start').mockRejectedValue(new Error('not started'));
  onTestFinished(() => start.mockRestore());
  await runHere(['registrar', '--announce', ...config('compatibility: 0.1')]);
  const [options] = start.mock.lastCall ?? [];
  expect(options).toMatchObject({ compatibility: '0.1', announce: {} });
  expect(options?.asap).toEqual([]); // the library chooses loopback
});
