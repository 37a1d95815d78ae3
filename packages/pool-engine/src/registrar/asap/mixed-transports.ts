import { poolHandleText } from '@rserpool/wire';
import type { PoolElementParameter } from '@rserpool/wire';
import type { Pool } from '../../handlespace/pool.ts';

/**
 * The warning about a server that is rejected because it uses TCP and its pool SCTP, or the other way round; undefined for other protocols.
 * The first server to register sets a pool's transport, also after a registrar's restart. So the server with the wrong setting may be the
 * one that was accepted, and that one notices nothing.
 */
export function mixedTransportsText(
  pool: Pool | undefined,
  rejected: PoolElementParameter,
): string | undefined {
  if (pool === undefined) return undefined;
  const { protocol } = rejected.userTransport;
  const protocols = [pool.transportProtocol, protocol];
  if (!protocols.includes('tcp') || !protocols.includes('sctp')) return undefined;
  return (
    `pool '${poolHandleText(pool.handle)}' uses ${pool.transportProtocol}, as its first server did, so servers that use ${protocol} are rejected; ` +
    'give all its servers the same transport, with RSERPOOL_TRANSPORT or --transport'
  );
}
