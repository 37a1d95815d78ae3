import { expect, test } from 'vitest';
import { buildProgram } from '../../../packages/cli/src/program/program.ts';
import { wordsOf } from './row.ts';
import { shortRunningCommands, table } from './table.ts';

type Command = Awaited<ReturnType<typeof buildProgram>>;

/** A group such as `sara` counts as its members. */
function namesOf(command: Command): string[] {
  if (command.commands.length === 0) return [command.name()];
  return command.commands.flatMap(namesOf).map((name) => `${command.name()} ${name}`);
}

const commands = (await buildProgram(() => undefined)).commands.flatMap(namesOf);

function hasRow(command: string): boolean {
  const lines = Object.values(table).map(({ program }) => `${wordsOf(program).join(' ')} `);
  return lines.some((line) => line.startsWith(`rserpool ${command} `));
}

test('each command has a row in the table of host failures, or else is listed as short-running', () => {
  const withoutRow = commands.filter((command) => !hasRow(command));
  expect(withoutRow.toSorted()).toEqual(shortRunningCommands.toSorted());
});
