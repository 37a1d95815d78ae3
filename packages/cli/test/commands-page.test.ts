// Generates docs/reference/commands.md from the help texts, and fails if the page differs from them.
import { type Command, Help, type Option } from 'commander';
import { expect, test } from 'vitest';
import { buildProgram } from '../src/program/program.ts';

const regenerate = 'npx vitest run packages/cli/test/commands-page.test.ts --update';
const columns = 100;
/** An option that this many commands have, with the same description, is described once. */
const sharedFrom = 6;

const help = new Help();
const textOf = (option: Option): string => `${option.flags} ${help.optionDescription(option)}`;
const optionsOf = (command: Command): Option[] => command.options.filter(({ hidden }) => !hidden);
const below = (parent: Command): Command[] => parent.commands.flatMap((child) => [child, ...below(child)]);
const nameOf = (command: Command): string =>
  command.parent === null ? command.name() : `${nameOf(command.parent)} ${command.name()}`;
const block = (text: string): string => `\`\`\`text\n${text.replace(/ +$/gm, '').trimEnd()}\n\`\`\``;

/** Where a flag has several descriptions, only the most frequent is shared, so that its name alone identifies it. */
function sharedOptions(commands: readonly Command[]): Option[] {
  const all = commands.flatMap(optionsOf).map((option) => ({ option, text: textOf(option) }));
  const frequent = all
    .map(({ option, text }) => ({ option, count: all.filter((other) => other.text === text).length }))
    .filter(({ count }) => count >= sharedFrom)
    .sort((a, b) => b.count - a.count)
    .map(({ option }) => option);
  return frequent.filter((option) => option === frequent.find(({ long }) => long === option.long));
}

/** `helpInformation` would leave out the examples, and take its width from the terminal. */
function helpOf(command: Command, width: number): string {
  let text = '';
  command.configureOutput({
    writeOut: (part) => (text += part),
    getOutHelpWidth: () => width,
    getOutHasColors: () => false,
  });
  command.outputHelp();
  return text;
}

function section(command: Command, sharedTexts: readonly string[]): string[] {
  const shared = optionsOf(command).filter((option) => sharedTexts.includes(textOf(option)));
  for (const option of shared) option.hideHelp();
  const names = shared.map((option) => `\`--${option.name()}\``).join(', ');
  return [
    `## ${nameOf(command)}`,
    block(helpOf(command.helpOption(false), columns)),
    ...(shared.length === 0 ? [] : [`[Shared options](#shared-options): ${names}.`]),
  ];
}

test(`the reference of the commands is what this writes: ${regenerate}`, async () => {
  const program = await buildProgram(() => undefined);
  const shared = sharedOptions(below(program));
  const termWidth = Math.max(...shared.map(({ flags }) => flags.length));
  help.prepareContext({ helpWidth: columns });
  const parts = [
    `<!-- Generated from the help texts: ${regenerate} -->`,
    '# Commands',
    'This page has the `--help` of every command. [Command line and configuration](configuration.md) explains how to set options by variables and files.',
    block(helpOf(program, 80)),
    ...below(program).flatMap((command) => section(command, shared.map(textOf))),
    '## Shared options',
    'Each command above names those of these options that it takes.',
    block(
      shared
        .map((option) => help.formatItem(option.flags, termWidth, help.optionDescription(option), help))
        .join('\n'),
    ),
  ];
  await expect(`${parts.join('\n\n')}\n`).toMatchFileSnapshot('../../../docs/reference/commands.md');
});
