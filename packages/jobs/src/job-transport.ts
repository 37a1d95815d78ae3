import type { NetworkOptions } from '@rserpool/pool';
import { withSctpByDefault } from '@rserpool/pool/internal';
import type { OrUndefined } from '@rserpool/pool/internal';

/**
 * Jobs move files, so they use SCTP over all paths, unless TLS or another transport is chosen.
 * @throws RSerPoolError invalid-argument
 */
export function withJobTransport<Options extends OrUndefined<NetworkOptions>>(options: Options): Options {
  const chosen = withSctpByDefault(options);
  const hasPaths = chosen.transport === 'sctp-udp' || chosen.transport === 'sctp-raw';
  return hasPaths ? { multipath: true, ...chosen } : chosen;
}
