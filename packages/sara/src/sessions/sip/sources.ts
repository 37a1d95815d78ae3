import { isSameAddress } from '../address.ts';
import type { SipAddress } from '../address.ts';
import type { Side } from '../call.ts';
import type { CallTable } from '../call-table.ts';
import { headerOf } from '../text-message.ts';
import type { HeaderField } from '../text-message.ts';
import { withoutListener } from './flows.ts';
import { userTopic } from './registrations.ts';
import { parseUri, uriAddress, uriOf, valuesOf } from './sip-fields.ts';
import type { SipMessage } from './sip-message.ts';
import { sentBy, topVia, viaAddress } from './via.ts';

/** Where the responses and further requests for the sender of a request go. */
export function senderAddress(calls: CallTable, request: SipMessage): SipAddress | undefined {
  const from = viaAddress(request);
  if (from?.transport === undefined) return from;
  const contact = headerOf(request, 'Contact');
  // It has asked to be reached only over its flow (RFC 5626 sections 4.2 and 4.3).
  if (/;(?:ob|reg-id)\b/i.test(contact) && valuesOf(request, 'Via').length === 1)
    return withoutListener(from);
  if (from.listeningPort !== undefined || request.method === 'REGISTER') return from;
  // A trunk behind NAT may have its public address only in its Record-Route or Contact. It never registers, so it would miss its BYEs.
  const uri = parseUri(uriOf(valuesOf(request, 'Record-Route')[0] ?? contact));
  const named = sentBy(topVia(request));
  if (named?.transport !== from.transport) return from;
  const { port, transport } = named;
  const isPublished = uri?.host === from.host && uriAddress({ ...uri, transport }).port === port;
  return isPublished && registeredContact(calls, request, from) === undefined
    ? { ...from, listeningPort: port }
    : from;
}

/** The Contact with which a server has registered the request's user from this very address and port. */
export function registeredContact(calls: CallTable, request: SipMessage, at: SipAddress): string | undefined {
  return calls
    .about(userTopic(uriOf(headerOf(request, 'From'))))
    .find(({ kind, client }) => kind === 'registration' && isSameAddress(client, at))?.uri;
}

/**
 * The headers of a request, with the IP address of a client in the header that servers trust. A client cannot write that header itself,
 * and does not get it from a server that relays the request of another one.
 * @param request whose topmost Via says where it came from
 */
export function withSourceHeader(
  request: SipMessage,
  asker: Side,
  name: string | undefined,
): readonly HeaderField[] {
  if (name === undefined) return request.headers;
  const others = request.headers.filter(([written]) => written.toLowerCase() !== name.toLowerCase());
  const source = asker === 'client' ? viaAddress(request) : undefined;
  return source === undefined ? others : [...others, [name, source.host]];
}
