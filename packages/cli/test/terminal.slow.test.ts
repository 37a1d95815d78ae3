import { CliProcess, endAll, startRegistrar } from '@rserpool/testkit/cli-process';
import { afterAll, expect, test } from 'vitest';
import { ExitCode } from '../src/exit-code.ts';

afterAll(endAll);

test('terminal: a reader that stops early is not an error', async () => {
  const { asap } = await startRegistrar();
  const element = new CliProcess(['serve', 'chargen', '--registrar', asap, '--json']);
  await element.event('ready');
  const terminal = new CliProcess(['terminal', '--pool', 'CharGenPool', '--registrar', asap]);
  terminal.endInput();
  await terminal.line('ABC');
  terminal.closeOutput();
  expect(await terminal.end()).toMatchObject({ code: ExitCode.ok, stderr: '' });
  element.kill('SIGKILL');
});

test('terminal: a line that no element takes is reported, with the exit code of its cause', async () => {
  const { asap } = await startRegistrar();
  const element = new CliProcess(['serve', 'echo', '--registrar', asap, '--json']);
  await element.event('ready');
  const terminal = new CliProcess(['terminal', '--registrar', asap, '--deadline', '5s']);
  terminal.input('one\n');
  await terminal.line(' one');
  element.kill('SIGKILL');
  await element.end();
  terminal.input('two\n');
  const { code, stderr } = await terminal.end();
  expect(stderr).toContain('1 message was not delivered');
  expect([ExitCode.noElement, ExitCode.unknownPool]).toContain(code);
});
