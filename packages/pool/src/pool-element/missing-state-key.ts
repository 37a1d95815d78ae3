import type { SessionFailure } from '@rserpool/wire';
import { ErrorCode, RSerPoolError } from '../rserpool-error.ts';

const plainAdvice =
  "If the pool has servers of RSPLIB, or stored tokens that are not encrypted, set cookies: 'plain'; clients can then read and forge their state";

/** A server without a key was to save a state. No retry can help, so its client is told. */
export class MissingStateKeyError extends RSerPoolError {
  /** For the client, so it names none of the server's files. */
  static readonly failure: SessionFailure = {
    code: 'no-state-key',
    message: `the server cannot save a state without a state key. ${plainAdvice}. Otherwise give all servers of the pool the same 'key' or RSERPOOL_KEY`,
  };

  /** @param advice how this server can get a key */
  constructor(pool: string, advice: string) {
    super(
      ErrorCode.invalidArgument,
      `key: pool '${pool}' encrypts the state that its clients hold, but this server has no key. ${plainAdvice}. Otherwise all servers of the pool need the same secret key. ${advice}`,
    );
  }
}
