import { isLoopback } from '@rserpool/pool-engine';
import type { MessageTransport } from '@rserpool/wire';
import { runsSctpInUdp } from './transport-choice.ts';
import type { TransportChoice } from './transport-choice.ts';

/**
 * The protocol of a server is certain, since a registrar has listed it. That of a registrar is only this process's own choice, unless
 * the other protocol has been probed too.
 */
export type UnreachedPeers = 'servers' | 'registrars' | 'probed registrars';

export const useSctpStep = "set RSERPOOL_TRANSPORT=sctp-udp, or the option 'transport'";

const credentialAdvice = '; if the pool uses TLS, this process needs a credential';

/** What to add to a message about endpoints that cannot be reached; empty if there is nothing to say. */
export function adviceOnUnreached(
  choice: TransportChoice,
  unreached: readonly MessageTransport[],
  peers: UnreachedPeers,
): string {
  if (unreached.some(({ protocol }) => protocol === 'sctp')) return adviceOnSctp(choice);
  if (unreached.length === 0 || choice.tcp === 'tls') return '';
  if (peers === 'probed registrars') return credentialAdvice;
  if (peers === 'registrars')
    return `; if the registrar accepts only SCTP, or a firewall passes only UDP, ${useSctpStep}${credentialAdvice}`;
  const mayMeetFirewall = unreached.some(({ addresses }) => !addresses.every(isLoopback));
  return mayMeetFirewall
    ? '; nothing answers over TCP: if a firewall passes only UDP, open the port for TCP, or give the servers RSERPOOL_TRANSPORT=sctp-udp'
    : '';
}

function adviceOnSctp({ sctp }: TransportChoice): string {
  if (sctp !== 'sctp-udp') return '';
  if (!runsSctpInUdp) return "; Bun has no SCTP: use the transport 'tcp' everywhere";
  return `; nothing answers over UDP: if a firewall drops it, open the port for UDP, or use the transport 'tcp' everywhere${credentialAdvice}`;
}
