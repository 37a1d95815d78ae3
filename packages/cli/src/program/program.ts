import { looksSecret } from '@rserpool/pool/internal';
import { Command } from 'commander';
import { exitCodeMeanings } from '../exit-code.ts';
import { version } from '../version.ts';
import { commandGroups } from './command-groups.ts';
import type { CommandHost } from './define-command.ts';

/**
 * The command line interface. Loading all commands would take much of a start. So for given arguments, only the command that they name
 * is loaded. The others are placeholders with a name and a summary, which suffice for `rserpool --help` and for suggestions.
 * @param finish receives the exit code of the command
 * @param argv the arguments that the program will parse. Absent: all commands are loaded
 */
export async function buildProgram(
  finish: CommandHost['finish'],
  argv?: readonly string[],
): Promise<Command> {
  const host: CommandHost = { finish, loadWholeProgram: () => buildProgram(finish) };
  const program = new Command('rserpool')
    .description(
      'Reliable Server Pooling (RFC 5351-5356). Servers register in a pool, clients find them by its name, and sessions outlive their servers.',
    )
    .version(versionText, '-V, --version', 'show the version')
    .helpOption('-h, --help', 'show this help')
    .configureHelp({ subcommandTerm: (command) => command.name() }) // arguments would leave no room for the summaries
    .exitOverride()
    .enablePositionalOptions() // so that the options of a program that `run` starts stay its own
    .showHelpAfterError('(see --help)')
    .addHelpText('after', exitCodeText());
  for (const [heading, commands] of Object.entries(commandGroups)) {
    program.commandsGroup(`${heading}:`);
    for (const { name, summary, load } of commands) {
      const isNeeded = argv === undefined || name === commandNameIn(argv);
      const command = isNeeded ? (await load())(host) : new Command(name);
      program.addCommand(command.summary(summary));
    }
  }
  redactUsageErrors(program);
  return program.helpCommand('help [command]', 'show the options and examples of a command'); // joins the last group
}

/** The command that commander may run, or whose help it may show. No option of `rserpool` itself takes a value. */
function commandNameIn(argv: readonly string[]): string | undefined {
  const [first, second] = argv.filter((argument) => !argument.startsWith('-'));
  return first === 'help' ? second : first;
}

/** Commander quotes the arguments that it rejects, such as all of `--tokn=SECRET`. */
function redactUsageErrors(command: Command): void {
  const redact = (text: string): string =>
    text
      .replace(/(unknown option '--[\w-]+)=.*'/s, "$1=…'")
      .replaceAll(/'[^']*'|\S+/g, (argument) => (looksSecret(argument) ? '[redacted]' : argument));
  command.configureOutput({ outputError: (text, write) => write(redact(text)) });
  for (const subcommand of command.commands) redactUsageErrors(subcommand);
}

const versionText = `rserpool ${version} (Node.js ${process.version})`;

const settingsText = [
  'An option can also come from the environment or from a file (--config):',
  '--max-sessions 4 is RSERPOOL_MAX_SESSIONS=4, or max-sessions: 4. The command',
  'line takes precedence over the environment, and the environment over the file.',
  'Separate several values by spaces: RSERPOOL_REGISTRAR="10.1.1.1 10.1.1.2".',
  '',
  'Give times a unit: 500ms, 10s, 5min, 1h. Only options that show <seconds> in',
  'their help also take a bare number.',
];

const exitCodeNotes = ['"rserpool call" exits with 1 instead of 3, 4 or 5. Its message has the reason.'];

function exitCodeText(): string {
  const rows = exitCodeMeanings.map(([code, meaning]) => `  ${String(code).padEnd(4)} ${meaning}`);
  return ['', ...settingsText, '', 'Exit codes:', ...rows, '', ...exitCodeNotes].join('\n');
}
