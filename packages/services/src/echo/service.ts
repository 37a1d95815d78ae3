import type { PoolElement } from '@rserpool/pool';
import type { ServiceOptions } from '../serve-sessions.ts';
import { serveSessions } from '../serve-sessions.ts';

/** The pool that RSPLIB's echo programs use. */
export const echoPool = 'EchoPool';

/**
 * Registers an element that sends every message back with the same payload protocol identifier, on the same stream.
 * @throws RSerPoolError like PoolElement.register
 */
export function serveEcho(options: ServiceOptions = {}): Promise<PoolElement> {
  return serveSessions({ ...options, pool: options.pool ?? echoPool }, async (session) => {
    for await (const { data, payloadProtocolId, streamId } of session) {
      await session.send(data, { payloadProtocolId, streamId });
    }
  });
}
