import { CallClient } from '@rserpool/call-engine';
import type { CallClientOptions } from '@rserpool/call-engine';
import { poolHandle } from '@rserpool/wire';
import type { UserProcess } from '@rserpool/world';

/** A client, in a user's process, of a pool that serves calls. */
export function newCallClient(
  user: UserProcess,
  pool: string,
  options: Pick<
    CallClientOptions,
    'silenceTimeoutMs' | 'connectTimeoutMs' | 'maxDeliveryAttempts' | 'onFailover'
  >,
): CallClient {
  return new CallClient({
    ...options,
    host: user.host,
    poolHandle: poolHandle(pool),
    selector: user.engine,
    connectElement: user.newConnector(),
  });
}
