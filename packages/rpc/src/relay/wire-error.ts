import { callFailures, textOfValue } from '@rserpool/rpc-engine';
import type { CallFailure } from '@rserpool/rpc-engine';
import type { WireError } from '../browser/frames.ts';
import { CallError, originOf } from '../calls/call-error.ts';
import type { CallingPool } from '../client/calling-pool.ts';
import { shownOf, withoutAddresses } from './api-error.ts';
import type { Logger } from './api-error.ts';

const connectionAdvice =
  ' If one page makes more than six calls at once over HTTP/1.1, use HTTP/2 or make fewer calls instead: its queued calls take the connections that its calls with steps need to continue.';

export interface RelayedPool extends Pick<CallingPool, 'name' | 'host' | 'client'> {
  /** Whose log has the text of an exception. Default: the gateway's. */
  readonly logger?: Logger;
}

interface FailedCall {
  readonly pool: RelayedPool;
  readonly method: string;
  readonly serversLost?: number | undefined;
}

/** What a page may know of a failure. The log gets the rest. */
export function wireErrorOf(
  failure: CallFailure,
  done: boolean | undefined,
  { pool, method, serversLost }: FailedCall,
): WireError {
  const error = CallError.from(failure, done, { target: { pool }, method, serversLost });
  const { code, message, data } = shownOf(withoutAddresses(error), pool.host.log, pool.logger);
  const advice = code === callFailures.overloaded && originOf(error) === 'client' ? connectionAdvice : '';
  return {
    code,
    message: message + advice,
    data: data === undefined ? data : textOfValue(data, 'data'),
    done,
  };
}
