import type { SipAddress } from '../address.ts';
import { otherSide } from '../call.ts';
import type { Call, Side } from '../call.ts';
import { headerOf, withHeader } from '../text-message.ts';
import type { HeaderField } from '../text-message.ts';
import { kindFor } from './legs.ts';
import type { OwnAddresses } from './own-addresses.ts';
import { valuesOf } from './sip-fields.ts';
import type { SipMessage } from './sip-message.ts';
import { branchFrom } from './via.ts';

/** The headers with which a request goes to its next hop (RFC 3261 section 16.6, steps 3 to 8). */
export function forwardedHeaders(
  own: OwnAddresses,
  call: Call,
  request: SipMessage,
  asker: Side,
  to: SipAddress,
): readonly HeaderField[] {
  const { method } = request;
  const added = [own.via(call, otherSide(asker), to, branchFrom(request, call.tried?.length ?? 0))];
  if (request.toTag === '' && kindFor(method) !== 'request') added.push(...own.recordRoutes(call));
  // A NOTIFY may make the dialog, and comes the other way (RFC 6665 section 4.3).
  if (method === 'NOTIFY' && call.kind === 'subscription') added.push(...own.recordRoutes(call).toReversed());
  if (method === 'REGISTER' && asker === 'client') {
    added.push(own.path(call));
    // Few phones say so, none needs to do anything for it, and registrars may insist (RFC 3327 section 5.3).
    if (!valuesOf(request, 'Supported').includes('path')) added.push(['Supported', 'path']);
  }
  const hops = headerOf(request, 'Max-Forwards');
  if (hops === '') added.push(['Max-Forwards', '70']);
  return added.concat(
    withHeader(request.headers, 'Max-Forwards', hops === '' ? undefined : String(Number(hops) - 1)),
  );
}
