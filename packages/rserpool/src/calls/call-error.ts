import { inspect, types } from 'node:util';
import type { CallFailure } from '@rserpool/core';

/**
 * Why a call failed. Throw one in a handler, and its caller gets it as it is. Of other errors the caller gets the message, with the code
 * 'failed'.
 */
export class CallError extends Error {
  /** Always 'CallError'. */
  override readonly name = 'CallError';
  /** The handler's, or one of those in docs/calls.md, such as 'timeout', 'overloaded' or 'state-refused'. */
  readonly code: string;
  /** What the handler added. */
  readonly data: unknown;
  readonly #done: Promise<boolean | undefined> | undefined;

  constructor(
    code: string,
    message: string,
    options: { readonly data?: unknown; readonly done?: Promise<boolean | undefined>; cause?: unknown } = {},
  ) {
    super(message, 'cause' in options ? { cause: options.cause } : {});
    this.code = code;
    this.data = options.data;
    this.#done = options.done;
  }

  /**
   * Whether the call was done all the same. After a timeout or an abort, this is known as soon as a server can be asked. Undefined if
   * nobody can know: a server was lost with it, or it has called other services. The state of a session has changed only if this is true.
   */
  get done(): Promise<boolean | undefined> {
    return this.#done ?? Promise.resolve(false);
  }

  /** Whether an error, or one of its causes, is of a call that is not known to be undone. @internal */
  static mayBeDone(thrown: unknown, depth = 0): boolean {
    if (thrown instanceof CallError && thrown.#done !== undefined) return true;
    return thrown instanceof Error && depth < 10 && CallError.mayBeDone(thrown.cause, depth + 1);
  }

  /** @internal */
  static from({ code, message, data }: CallFailure, done: boolean | undefined): CallError {
    return new CallError(code, message, done === false ? { data } : { data, done: Promise.resolve(done) });
  }
}

export function messageOf(thrown: unknown): string {
  if (thrown instanceof Error || types.isNativeError(thrown)) return thrown.message;
  if (typeof thrown === 'string') return thrown;
  return inspect(thrown, { depth: -1 });
}
