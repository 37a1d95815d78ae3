import { ErrorCode, type Log, RSerPoolError } from '@rserpool/pool';
import { watchDescriptors } from '@rserpool/transport';
import { Argument, Command } from 'commander';
import { Interruption } from '../interruption.ts';
import { logLevels, stderrLog } from '../log.ts';
import { lossyStream } from '../output/lossy-stream.ts';
import { type Output, streamOutput } from '../output/output.ts';
import { handleServiceSignals } from '../service-signals.ts';
import { addSettings, givenSettings, settingValues, timeWarnings } from '../settings/read-settings.ts';
import { choice, type SettingTable, type SettingValues, withDefault } from '../settings/setting.ts';
import { checkVariableNames } from './variable-notices.ts';

/** What the program provides to its commands. */
export interface CommandHost {
  /** Receives the exit code of the command. */
  readonly finish: (code: number) => void;
  /**
   * Loads all commands, since a running command's siblings are placeholders without options. Call it only at the start: later, an
   * upgrade may have replaced the files, or the process may have no free descriptor.
   */
  readonly loadWholeProgram: () => Promise<Command>;
}

/** Everything that a command needs to run. */
export interface CommandContext extends Pick<CommandHost, 'loadWholeProgram'> {
  readonly output: Output;
  readonly log: Log;
  readonly interruption: Interruption;
}

interface CommandArgument {
  /** As in `--help`: `<file>`, or `[file]` if it is optional. */
  readonly name: string;
  readonly description: string;
  readonly choices?: readonly string[];
}

/** A command of `rserpool`. Each has a file in `commands/`. */
export interface CommandSpec<Table extends SettingTable> {
  readonly name: string;
  readonly summary: string;
  readonly arguments: readonly CommandArgument[];
  readonly settings: Table;
  /** Default of `--log-level`. */
  readonly logLevel: (typeof logLevels)[number];
  /** A service survives SIGHUP. It also continues if nobody reads its output, and drops lines that it cannot write. */
  readonly isService?: boolean;
  /** Options end at the first operand: what follows belongs to another program. */
  readonly runsProgram?: boolean;
  /** Examples in `--help`: the arguments after `rserpool`, or a whole command line that contains `rserpool`, and an explanation. */
  readonly examples: readonly (readonly [line: string, meaning: string])[];
  /** Further lines of `--help`. */
  readonly notes?: readonly string[];
  run(context: CommandContext, settings: SettingValues<Table>, operands: readonly string[]): Promise<number>;
}

/** Creates a commander command. */
export type CommandMaker = (host: CommandHost) => Command;

/** A command that consists of others: `rserpool sara demo`. */
export function commandGroup(name: string, summary: string, makers: readonly CommandMaker[]): CommandMaker {
  return (host) => {
    const group = new Command(name)
      .description(summary)
      .helpOption('-h, --help', 'show this help')
      .exitOverride();
    for (const make of makers) group.addCommand(make(host));
    return group;
  };
}

export function defineCommand<const Table extends SettingTable>(spec: CommandSpec<Table>): CommandMaker {
  const common = {
    logLevel: withDefault(
      choice('<level>', 'log level; logs go to standard error', logLevels),
      spec.logLevel,
    ),
  };
  return ({ finish, loadWholeProgram }) => {
    const command = new Command(spec.name)
      .description(spec.summary)
      .helpOption('-h, --help', 'show this help')
      .exitOverride()
      .passThroughOptions(spec.runsProgram === true);
    for (const argument of spec.arguments) {
      const made = new Argument(argument.name, argument.description);
      command.addArgument(argument.choices === undefined ? made : made.choices(argument.choices));
    }
    const everything = { ...spec.settings, ...common };
    addSettings(command, everything);
    command.addHelpText('after', helpText(spec));
    return command.action(async () => {
      const given = await givenSettings(command, everything);
      await checkVariableNames(everything, given, loadWholeProgram);
      const interruption = new Interruption();
      const context = {
        output: streamOutput(
          spec.isService === true ? lossyStream(process.stdout, droppedText) : process.stdout,
        ),
        log: stderrLog(settingValues(given, common).logLevel),
        interruption,
        loadWholeProgram,
      };
      const operands = command.processedArgs.flat().filter((operand) => typeof operand === 'string');
      if (spec.isService === true) handleServiceSignals(context.log, interruption);
      const endWatch = spec.isService === true ? watchDescriptors(context.log) : undefined;
      try {
        const values = settingValues(given, spec.settings);
        for (const text of given.warnings) context.log('warn', 'entry ignored', { text });
        for (const { event, text } of timeWarnings(given, spec.settings))
          context.log('warn', event, { text });
        finish(await spec.run(context, values, operands));
        await context.output.flushed(interruption.signal);
      } catch (error) {
        if (interruption.exitCode === undefined || !isAbort(error)) throw error;
        finish(interruption.exitCode);
      } finally {
        endWatch?.();
        interruption.release();
      }
    });
  };
}

function droppedText(count: number): string {
  return JSON.stringify({ event: 'dropped', count });
}

/** Whether an error means only that an AbortSignal fired. */
function isAbort(error: unknown): boolean {
  if (error instanceof RSerPoolError) return error.code === ErrorCode.aborted;
  return error instanceof Error && error.name === 'AbortError';
}

function helpText(spec: Pick<CommandSpec<SettingTable>, 'examples' | 'notes'>): string {
  const examples = spec.examples.map(([line, meaning]) => {
    const typed = line.includes('rserpool ') ? line : `rserpool ${line}`;
    return `  $ ${typed}\n      ${meaning}`;
  });
  const notes = spec.notes === undefined ? [] : ['', ...spec.notes];
  return ['', 'Examples:', ...examples, ...notes].join('\n');
}
