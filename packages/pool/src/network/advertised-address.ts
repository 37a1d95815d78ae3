import type { Endpoint } from '@rserpool/pool-engine';
import type { MessageTransport } from '@rserpool/wire';

/**
 * Makes endpoints reachable at an address of the option `advertise`.
 * @param preferred the endpoints at the position that the address has in its option
 * @returns the address to tell others. If it named no port, it has that of the endpoint with its protocol: a preferred one, or else
 * the first.
 */
export function advertiseAt(
  told: MessageTransport,
  endpoints: readonly Endpoint[],
  preferred: readonly Endpoint[] = [],
): MessageTransport {
  const matching = endpoints.filter(({ local }) => local.protocol === told.protocol);
  if (told.port !== 0) {
    for (const endpoint of matching) endpoint.acceptForwarded?.(told.port);
    return told;
  }
  const endpoint = matching.find((one) => preferred.includes(one)) ?? matching[0];
  return endpoint === undefined ? told : { ...told, port: endpoint.local.port };
}
