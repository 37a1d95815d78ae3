import { readTextFile, RSerPoolError } from '@rserpool/pool';
import { textWithoutCode } from '@rserpool/pool/internal';
import { messageOf } from '@rserpool/runtime';
import { CommandError, ExitCode } from '../exit-code.ts';

export { keyFileForm, readKeyFile } from '@rserpool/pool';

/**
 * Reads a file that an option names.
 * @throws CommandError usage
 */
export function readOptionFile(
  option: string,
  path: string,
  read: (option: string, path: string) => string = readTextFile,
): string {
  try {
    return read(option, path);
  } catch (cause) {
    if (!(cause instanceof RSerPoolError)) throw cause;
    throw new CommandError(ExitCode.usage, textWithoutCode(cause), { cause });
  }
}

/** The error for options that contradict each other, or whose file is wrong. */
export function wrongOption(option: string, text: string, cause?: unknown): CommandError {
  return new CommandError(ExitCode.usage, `${option}: ${text}`, { cause });
}

/** @throws CommandError usage with what the check throws */
export function checkOption<Result>(option: string, check: () => Result): Result {
  try {
    return check();
  } catch (error) {
    throw wrongOption(option, messageOf(error), error);
  }
}
