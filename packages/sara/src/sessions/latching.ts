import type { Address } from './address.ts';
import type { Call, MediaAddresses, MediaEnd, Side, Stream } from './call.ts';
import { mediaDialog } from './sip/dialog.ts';
import { parseUri } from './sip/sip-fields.ts';
import { earlierHops } from './sip/earlier-hops.ts';

/**
 * From where a phone behind NAT may send its first RTP packet, since some NATs have several public addresses: only from those that the
 * signalling names, also from the /24 network of its NAT, or from anywhere.
 */
export const latchings = ['signalled', 'nearby', 'any'] as const;
export type Latching = (typeof latchings)[number];

/**
 * A side's end of a stream after a packet from an address that it was not known to have (RFC 7362). Clients and servers often send from
 * another address than they announce. But whoever moves an end gets its audio, so a host that the signalling does not name can only be
 * the first to send, and loses the stream to any host that it does name.
 * @returns undefined if the sender is a stranger
 */
export function endAfterPacket(
  call: Call,
  stream: Stream,
  side: Side,
  kind: keyof MediaAddresses,
  from: Address,
): MediaEnd | undefined {
  const end = stream[side];
  const isKnown =
    [end[kind], end.rtp, end.announced?.[kind], call[side]].some((at) => at?.host === from.host) ||
    (side === 'client' && isBehindProxy(call, from.host));
  if (kind === 'rtcp') return isKnown ? { ...end, rtcp: from } : undefined;
  const { firstSource, ...heard } = end;
  // The phone learns this port from the server's SDP. Who sends before that has guessed it.
  const isFirst =
    stream.server.announced !== undefined &&
    (firstSource === 'any' || (firstSource === 'nearby' && isNear(end.rtp?.host ?? '', from.host)));
  return isKnown || isFirst ? { ...heard, rtp: from } : undefined;
}

/** Whether a proxy between the client and the dispatcher has said that the client is at this host: in a Via, or by mending its Contact. */
function isBehindProxy(call: Call, host: string): boolean {
  const contact = parseUri(mediaDialog(call)?.client.uri ?? '');
  return contact?.host === host || earlierHops(call).some(({ seenAt }) => seenAt === host);
}

/** Whether two addresses of IPv4 differ only in their last byte. */
function isNear(one: string, other: string): boolean {
  return one.includes('.') && other.startsWith(one.slice(0, one.lastIndexOf('.') + 1));
}
