// Generates docs/reference/commands.md from the help texts, and fails if the page differs from them.
import { type Command, Help, type Option } from 'commander';
import { expect, test } from 'vitest';
import { buildProgram } from '../src/program/program.ts';

const regenerate = 'npx vitest run packages/cli/test/commands-page.test.ts --update';
const columns = 100;

interface SharedGroup {
  readonly title: string;
  /** The command whose help describes these options. */
  readonly model: string;
  readonly names: string;
}

/** Options that are described once. A command that describes one of them differently keeps its own description. */
const sharedGroups: readonly SharedGroup[] = [
  { title: 'General options', model: 'call', names: 'config log-level' },
  {
    title: 'Discovery options',
    model: 'call',
    names: 'registrar nearest-registrar announce announce-interface asap-group profile',
  },
  { title: 'Transport options', model: 'call', names: 'transport scope mtu multipath backup-network timing' },
  {
    title: 'TLS options',
    model: 'call',
    names:
      'credential access tls tls-certificate tls-key tls-ca tls-client-certificates no-tls-client-certificates tls-server-name tls-psk-file tls-psk-identity',
  },
  { title: 'Selection options', model: 'call', names: 'require-label prefer-label policy-module' },
  { title: 'Server options', model: 'serve', names: 'label allow-drain start-drained insecure' },
  { title: 'Listener options', model: 'proxy', names: 'max-connections metrics' },
  { title: 'Shutdown options', model: 'serve', names: 'leave-limit until-stdin-ends' },
  { title: 'Status options', model: 'serve', names: 'status-server status-interval' },
  {
    title: 'SSH and Slurm options',
    model: 'run',
    names:
      'sign sshlogin sshloginfile ssh ssh-node sshdelay slurm slurm-options slurm-listen slurm-credential insecure',
  },
];

/** Several commands end with this note. The page has it once. */
const addressNote = /^Addresses are host:port.*\n.*\n/m;
/** The program's own help says this for all options. */
const secondsNote = '; a bare number is seconds';

const help = new Help();
const textOf = (option: Option): string => `${option.flags} ${help.optionDescription(option)}`;
const optionsOf = (command: Command): Option[] => command.options.filter(({ hidden }) => !hidden);
const below = (parent: Command): Command[] => parent.commands.flatMap((child) => [child, ...below(child)]);
const nameOf = (command: Command): string =>
  command.parent === null ? command.name() : `${nameOf(command.parent)} ${command.name()}`;
const block = (text: string): string => `\`\`\`text\n${text.replace(/ +$/gm, '').trimEnd()}\n\`\`\``;

interface SharedOptions {
  readonly title: string;
  readonly options: readonly Option[];
}

function sharedOptionsOf(program: Command, { title, model, names }: SharedGroup): SharedOptions {
  const candidates = program.commands.filter((command) => command.name() === model).flatMap(optionsOf);
  const options = names.split(' ').map((name) => {
    const option = candidates.find(({ long }) => long === `--${name}`);
    if (option === undefined) throw new Error(`rserpool ${model} has no option --${name}`);
    return option;
  });
  return { title, options };
}

/** Commands differ in their default log level, so the page gives that beside the name of the option. */
const logsInfo = (option: Option): boolean =>
  option.long === '--log-level' && textOf(option).includes('(default: info)');
const isSame = (option: Option, shared: Option): boolean =>
  (logsInfo(option) ? textOf(option).replace('(default: info)', '(default: warn)') : textOf(option)) ===
  textOf(shared);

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

const takenFrom = ({ options }: SharedOptions, command: Command): Option[] =>
  optionsOf(command).filter((option) => options.some((shared) => isSame(option, shared)));

/** Names the group if the command takes all of it, and otherwise each option that it takes. */
function linksTo({ title, options }: SharedOptions, taken: readonly Option[]): string[] {
  const link = (text: string): string => `[${text}](#${title.toLowerCase().replaceAll(' ', '-')})`;
  if (taken.length === options.length) return [link(title.replace(/ options$/, ''))];
  return taken.map((option) => link(`\`--${option.name()}\``));
}

function section(command: Command, groups: readonly SharedOptions[]): string[] {
  const links = groups.flatMap((group) => linksTo(group, takenFrom(group, command)));
  const logLevel = optionsOf(command).some(logsInfo) ? ' The default log level is `info`.' : '';
  for (const option of groups.flatMap((group) => takenFrom(group, command))) option.hideHelp();
  return [
    `## ${nameOf(command)}`,
    block(helpOf(command.helpOption(false), columns).replace(addressNote, '')),
    ...(links.length === 0 ? [] : [`Shared options: ${links.join(', ')}.${logLevel}`]),
  ];
}

function sharedSection({ title, options }: SharedOptions): string[] {
  const termWidth = Math.max(...options.map(({ flags }) => flags.length));
  const items = options.map((option) =>
    help.formatItem(option.flags, termWidth, help.optionDescription(option), help),
  );
  return [`### ${title}`, block(items.join('\n'))];
}

test(`the reference of the commands is what this writes: ${regenerate}`, async () => {
  const program = await buildProgram(() => undefined);
  const commands = below(program);
  for (const option of commands.flatMap(optionsOf))
    option.description = option.description.replace(secondsNote, '');
  const groups = sharedGroups.map((group) => sharedOptionsOf(program, group));
  const addresses = commands.flatMap((command) => addressNote.exec(helpOf(command, columns)) ?? []);
  help.prepareContext({ helpWidth: columns });
  const parts = [
    `<!-- Generated from the help texts: ${regenerate} -->`,
    '# Commands',
    'This page has the `--help` of every command. Options that several commands take are [described once](#shared-options), in groups. [Command line and configuration](configuration.md) explains how to set options by variables and files.',
    block(helpOf(program, 80)),
    '## Addresses',
    ...new Set(addresses.map(block)),
    ...commands.flatMap((command) => section(command, groups)),
    '## Shared options',
    'A command that names a group takes all of its options. Otherwise it names each option that it takes.',
    ...groups.flatMap(sharedSection),
  ];
  await expect(`${parts.join('\n\n')}\n`).toMatchFileSnapshot('../../../docs/reference/commands.md');
});
