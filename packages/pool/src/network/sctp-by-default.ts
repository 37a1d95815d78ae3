import type { OrUndefined } from '../options/check-options.ts';
import { withEnvironment } from '../options/environment.ts';
import type { NetworkOptions } from './network.ts';
import { chooseTransport } from './transport-choice.ts';
import type { TransportName } from './transport-choice.ts';

/**
 * Makes SCTP in UDP the default, for RSPLIB's services and others that are built for SCTP. TLS options and a named transport still
 * take precedence, also those in the environment.
 * @returns the options, with the name of the transport that they select
 * @throws RSerPoolError invalid-argument
 */
export function withSctpByDefault<Options extends OrUndefined<NetworkOptions>>(
  options: Options,
): Options & { readonly transport: TransportName } {
  const { name, acceptsBoth } = chooseTransport(withEnvironment(options));
  return { ...options, transport: acceptsBoth ? 'sctp-udp' : name };
}
