import { CallError } from 'rserpool';
import { messageOf } from '../gateway-error.ts';

/** An error response of the HTTP API. */
export class ApiError extends Error {
  readonly status: number;
  readonly code: string;
  /** Further members of the response's `error`. */
  readonly details: object;

  constructor(status: number, code: string, message: string, details: object = {}) {
    super(message);
    this.status = status;
    this.code = code;
    this.details = details;
  }

  static async from(thrown: unknown): Promise<ApiError> {
    if (thrown instanceof ApiError) return thrown;
    if (!(thrown instanceof CallError)) return new ApiError(500, 'internal', messageOf(thrown));
    const { code, message, data } = thrown;
    // The client should not wait any longer for what is not known yet.
    const done = await Promise.race([thrown.done, Promise.resolve(undefined)]);
    const status = callStatuses.find(([, codes]) => codes.includes(code))?.[0] ?? handlerStatus;
    return new ApiError(status, code, message, { data, mayBeDone: done !== false });
  }
}

/** For a code that the handler has chosen. */
const handlerStatus = 422;
const callStatuses: readonly (readonly [status: number, codes: readonly string[]])[] = [
  [400, ['invalid-input', 'invalid-argument', 'state-refused', 'no-state']],
  [403, ['access-denied']],
  [404, ['unknown-method']],
  [410, ['token-expired']],
  [500, ['failed', 'not-data', 'state-too-large', 'state-conflict', 'stream-diverged', 'internal']],
  [501, ['old-server']],
  [502, ['perhaps-done', 'gave-up']],
  [503, ['overloaded', 'closed', 'no-registrar', 'unknown-pool', 'no-element']],
  [504, ['timeout', 'withdrawn']],
];
