import { ErrorCode, RSerPoolError } from '@rserpool/pool';

/** Exit codes of `rserpool`. {@link exitCodeMeanings} describes them in `--help`. */
export const ExitCode = {
  ok: 0,
  failure: 1,
  usage: 2,
  noRegistrar: 3,
  unknownPool: 4,
  noElement: 5,
  interrupted: 130,
  terminated: 143,
} as const;

export type ExitCode = (typeof ExitCode)[keyof typeof ExitCode];

export const exitCodeMeanings: readonly (readonly [code: ExitCode, meaning: string])[] = [
  [ExitCode.ok, 'success, or graceful shutdown'],
  [ExitCode.failure, 'failure, or lost requests'],
  [ExitCode.usage, 'wrong option, argument or configuration file'],
  [ExitCode.noRegistrar, 'no registrar answered'],
  [ExitCode.unknownPool, 'unknown pool'],
  [ExitCode.noElement, 'no server of the pool could be reached, or all refused'],
  [ExitCode.interrupted, 'interrupted (SIGINT)'],
  [ExitCode.terminated, 'terminated (SIGTERM)'],
];

/** Ends the command: the user sees the message, and the shell gets the exit code. */
export class CommandError extends Error {
  override readonly name = 'CommandError';
  readonly exitCode: ExitCode;

  constructor(exitCode: ExitCode, message: string, options?: { cause?: unknown }) {
    super(message, options);
    this.exitCode = exitCode;
  }
}

/** The exit code for any error that a command throws. */
export function exitCodeOf(thrown: unknown): ExitCode {
  if (thrown instanceof CommandError) return thrown.exitCode;
  if (!(thrown instanceof RSerPoolError)) return ExitCode.failure;
  switch (thrown.code) {
    case ErrorCode.invalidArgument:
      return ExitCode.usage;
    case ErrorCode.noRegistrar:
      return ExitCode.noRegistrar;
    case ErrorCode.unknownPool:
      return ExitCode.unknownPool;
    case ErrorCode.noElement:
      return ExitCode.noElement;
    default:
      return ExitCode.failure;
  }
}
