import { isSameAddress } from '../address.ts';
import type { SipAddress } from '../address.ts';
import type { Side } from '../call.ts';
import type { CallTable } from '../call-table.ts';
import { headerOf } from '../text-message.ts';
import type { HeaderField } from '../text-message.ts';
import { userTopic } from './registrations.ts';
import { uriOf } from './sip-fields.ts';
import type { SipMessage } from './sip-message.ts';
import { viaAddress } from './via.ts';

/** Whether a server has accepted a registration of the request's user from this very address and port. */
export function isOfRegisteredPhone(calls: CallTable, request: SipMessage, from: SipAddress): boolean {
  return calls
    .about(userTopic(uriOf(headerOf(request, 'From'))))
    .some(({ kind, client }) => kind === 'registration' && isSameAddress(client, from));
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
