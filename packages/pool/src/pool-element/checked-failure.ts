import { maxFailureCodeBytes } from '@rserpool/wire';
import type { SessionFailure } from '@rserpool/wire';
import { wrongArgument } from '../options/check-options.ts';

/** Takes the code and the message of the argument of `fail`, which may be an error of any class. @throws RSerPoolError invalid-argument */
export function checkedFailure(given: unknown): SessionFailure {
  if (typeof given !== 'object' || given === null)
    throw wrongArgument('fail', "an error or object such as { code: 'bad-file', message: '…' }", given);
  const { code, message }: { code?: unknown; message?: unknown } = given;
  if (typeof code !== 'string' || code === '' || Buffer.byteLength(code) > maxFailureCodeBytes)
    throw wrongArgument(
      'fail, code',
      `a string of 1 to ${maxFailureCodeBytes} bytes, such as 'bad-file'`,
      code,
    );
  if (typeof message !== 'string') throw wrongArgument('fail, message', 'a string', message);
  return { code, message };
}
