// A program that has loaded only the named command must behave like the whole program.
import { afterEach, expect, test, vi } from 'vitest';
import { commandGroups } from '../src/program/command-groups.ts';
import { buildProgram } from '../src/program/program.ts';

afterEach(() => void vi.restoreAllMocks());

/** What a program prints and throws for arguments that start no command. */
async function outcomeOf(kind: 'partial' | 'whole', argv: readonly string[]): Promise<object> {
  const program = await buildProgram(() => undefined, kind === 'partial' ? argv : undefined);
  const spies = [process.stdout, process.stderr].map((stream) =>
    vi.spyOn(stream, 'write').mockReturnValue(true),
  );
  const thrown: unknown = await program.parseAsync(argv, { from: 'user' }).catch((error: unknown) => error);
  const [stdout, stderr] = spies.map((spy) => spy.mock.calls.map(([text]) => String(text)).join(''));
  for (const spy of spies) spy.mockRestore();
  expect(thrown).toBeInstanceOf(Error);
  return { argv, stdout, stderr, thrown };
}

const names = Object.values(commandGroups).flatMap((entries) => entries.map(({ name }) => name));

test.each(names)('the help and the usage errors of %s are those of the whole program', async (name) => {
  const lines = [`${name} --help`, `help ${name}`, `${name} --log-levl`, `${name} --config`, `${name}x`];
  for (const argv of lines.map((line) => line.split(' ')))
    expect(await outcomeOf('partial', argv)).toEqual(await outcomeOf('whole', argv));
});

test.each([
  '',
  '--help',
  '--version',
  'help',
  'help help',
  'help nothing',
  '-h registrar',
  '--verbose registrar',
  '-- help registrar',
  '-- call',
  'sara',
  'sara dispatcher --help',
  'sara help node',
  'registrar --tokn=secret',
])('"rserpool %s" gives what the whole program gives', async (line) => {
  const argv = line.split(' ').filter(Boolean);
  expect(await outcomeOf('partial', argv)).toEqual(await outcomeOf('whole', argv));
});

test('the table has every name of a command, since only that name loads it', async () => {
  const { commands } = await buildProgram(() => undefined);
  expect(commands.flatMap((command) => [command.name(), ...command.aliases()])).toEqual(names);
});
