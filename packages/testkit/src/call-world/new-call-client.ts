import { CallClient } from '@rserpool/rpc-engine';
import type { CallClientOptions } from '@rserpool/rpc-engine';
import { poolHandle } from '@rserpool/wire';
import type { UserProcess } from '@rserpool/virtual-network';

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
