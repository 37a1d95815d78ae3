import { OperationError } from '@rserpool/operations';
import { messageOf } from '@rserpool/runtime';
import { CommanderError } from 'commander';
import { ExitCode, exitCodeOf } from './exit-code.ts';
import { buildProgram } from './program/program.ts';

/**
 * Runs the `rserpool` command.
 * @param argv the arguments after `rserpool`
 */
export async function main(argv: readonly string[]): Promise<number> {
  let exitCode: number = ExitCode.ok;
  const program = await buildProgram((code) => {
    exitCode = code;
  }, argv);
  try {
    await program.parseAsync(argv, { from: 'user' });
    return exitCode;
  } catch (error) {
    // Commander has already printed the mistake, or the requested help.
    if (error instanceof CommanderError) {
      const file = /(?:unknown command|command-argument value) '(.+\.[cm]?[jt]s)'/.exec(error.message)?.[1];
      if (file !== undefined)
        printError(`your own server is a program that calls serve(). To start it: node ${file}`);
      return error.exitCode === 0 ? ExitCode.ok : ExitCode.usage;
    }
    const errorCode = exitCodeOf(error);
    printError(errorText(error));
    // The errors of clients and servers give this advice themselves, where it applies.
    if (errorCode === ExitCode.noRegistrar && error instanceof OperationError)
      printError('is a registrar running? To start one: rserpool registrar');
    return errorCode;
  }
}

function printError(text: string): void {
  try {
    process.stderr.write(`rserpool: ${text}\n`);
  } catch {
    // Standard error may be a file on a full disk. The exit code still reports the failure.
  }
}

function errorText(error: unknown): string {
  return (error instanceof OperationError ? error.text : messageOf(error)).replaceAll('\n', '\nrserpool: ');
}
