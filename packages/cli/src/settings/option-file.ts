import { readTextFile, RSerPoolError } from 'rserpool';
import { CommandError, ExitCode } from '../exit-code.ts';

export { keyFileForm, readKeyFile } from 'rserpool';

/**
 * Reads a file that an option names.
 * @throws CommandError usage
 */
export function readOptionFile(option: string, path: string): string {
  try {
    return readTextFile(option, path);
  } catch (cause) {
    if (!(cause instanceof RSerPoolError)) throw cause;
    throw new CommandError(ExitCode.usage, cause.message.replace(`[${cause.code}] `, ''), { cause });
  }
}

/** The error for options that contradict each other, or whose file is wrong. */
export function wrongOption(option: string, text: string, cause?: unknown): CommandError {
  return new CommandError(ExitCode.usage, `${option}: ${text}`, { cause });
}
