import { isUnroutable } from '@rserpool/runtime/private-addresses';
import { isFrom, isNumeric } from '../address.ts';
import type { SipAddress } from '../address.ts';
import { callerOf, otherSide } from '../call.ts';
import type { Call, Side } from '../call.ts';
import { headerOf } from '../text-message.ts';
import type { Negotiation } from './offer-answer.ts';
import type { OwnAddresses } from './own-addresses.ts';
import { parseUri, uriAddress, uriOf, valuesOf } from './sip-fields.ts';
import type { SipMessage } from './sip-message.ts';

/** One side of a dialog, as seen from the dispatcher (RFC 3261 section 12). */
export interface Party {
  /** Its Contact. */
  readonly uri: string;
  /** The proxies between the dispatcher and it, the nearest first. */
  readonly routes: readonly string[];
  /** Where its requests go, if the proxy through which the dialog began does not stay on the way. */
  readonly hop?: SipAddress;
}

/** A dialog, which lasts as long as one of its usages does (RFC 5057). */
export interface Dialog {
  /** The callee's. That of the caller is the same in all forks. */
  readonly tag: string;
  readonly client: Party;
  readonly server: Party;
  /** The usage that INVITE makes. */
  readonly call: 'early' | 'confirmed' | 'none';
  /** The usages that SUBSCRIBE and REFER make: how long each was granted, by its event. */
  readonly subscriptions: readonly (readonly [event: string, lastsMs: number])[];
  readonly media: Negotiation;
}

/** Forks of one request, and subscriptions of one dialog. Of more, the oldest that is not a confirmed call is forgotten. */
export const maxDialogs = 64;

export function callerTag(call: Call): string {
  return callerOf(call) === 'client' ? call.clientTag : call.serverTag;
}

export function dialogsOf(call: Call): readonly Dialog[] {
  return call.dialogs ?? [];
}

/** The dialog of a request from a side, or of its response. */
export function dialogFor(call: Call, message: SipMessage, asker: Side): Dialog | undefined {
  const wanted = asker === callerOf(call) ? message.toTag : message.fromTag;
  return dialogsOf(call).find(({ tag }) => tag === wanted);
}

/** The fork whose media flows: the first that has answered, or else the last with early media. */
export function mediaDialog(call: Call, dialogs = dialogsOf(call)): Dialog | undefined {
  const callee = otherSide(callerOf(call));
  return (
    dialogs.find((dialog) => dialog.call === 'confirmed') ??
    dialogs.findLast((dialog) => dialog.call === 'early' && dialog.media.agreed[callee] !== undefined)
  );
}

export function firstNegotiation(call: Call): Negotiation {
  const { offer } = call;
  const agreed =
    offer === undefined ? {} : callerOf(call) === 'client' ? { client: offer } : { server: offer };
  return { agreed, exchanges: [], latest: {} };
}

/** Where requests for a side go. Never where a request itself says: a client could have us send anywhere. */
export function hopTo(call: Call, dialog: Dialog | undefined, side: Side): SipAddress {
  return dialog?.[side].hop ?? call[side];
}

/**
 * The dialog that a message of the callee begins.
 * @param message a response, or a NOTIFY that has overtaken it (RFC 6665 section 4.1.2.4)
 */
export function newDialog(call: Call, message: SipMessage, own: OwnAddresses): Dialog {
  const request = { headers: call.request };
  const side = callerOf(call);
  const before = valuesOf(request, 'Record-Route');
  const all = valuesOf(message, 'Record-Route');
  const isRequest = message.status === undefined;
  const behind = isRequest ? all : all.slice(0, -(before.length + own.recordRoutes(call).length)).reverse();
  const caller = partyOf(call, side, uriOf(headerOf(request, 'Contact')), before, own);
  const callee = partyOf(call, otherSide(side), uriOf(headerOf(message, 'Contact')), behind, own);
  return {
    tag: isRequest ? message.fromTag : message.toTag,
    client: side === 'client' ? caller : callee,
    server: side === 'client' ? callee : caller,
    call: call.kind === undefined ? 'early' : 'none',
    subscriptions: [],
    media: firstNegotiation(call),
  };
}

/** RFC 3261 section 16.6, steps 6 and 7, unless the way that has worked so far is likely to be the only one. */
export function partyOf(
  call: Call,
  side: Side,
  uri: string,
  routes: readonly string[],
  own: OwnAddresses,
): Party {
  const [route] = routes;
  const next =
    side === 'client' && call.isFlow === true
      ? undefined
      : parseUri(route === undefined ? uri : uriOf(route));
  if (next === undefined || !isNumeric(next.host)) return { uri, routes };
  const hop = uriAddress(next);
  const known = call[side];
  const isKnown = isFrom(hop, known) || (hop.host === known.host && next.port === undefined);
  const isBehindNat = isUnroutable(hop.host) && !isUnroutable(known.host);
  // Our own route comes next in a spiral. Our address in a Contact is that of a server which poses as us.
  const posesAsUs = own.has(hop) && (route === undefined || side === 'client');
  return isKnown || isBehindNat || posesAsUs ? { uri, routes } : { uri, routes, hop };
}
