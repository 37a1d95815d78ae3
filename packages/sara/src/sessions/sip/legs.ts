import { isFrom } from '../address.ts';
import type { SipAddress } from '../address.ts';
import { callerOf, isOver, sides } from '../call.ts';
import type { Call, Side, SipServer } from '../call.ts';
import { retransmissionMs } from '../call-table.ts';
import { headersOf } from '../text-message.ts';
import { firstRequestOf } from './call-state.ts';
import { callerTag, dialogFor, dialogsOf, hopTo } from './dialog.ts';
import type { Dialog } from './dialog.ts';
import type { SipMessage } from './sip-message.ts';
import { branchOf } from './via.ts';

/** Who has sent a request. */
export interface Sender {
  /** Where its responses go. */
  readonly from: SipAddress;
  /** If it is a server of the pool. */
  readonly server: SipServer | undefined;
  /** Whether it came to an address that servers use. */
  readonly mayBeServer: boolean;
}

/** The leg that a request belongs to, and the side that it comes from. */
export interface Match {
  readonly call: Call;
  readonly asker: Side;
}

export function senderSide({ server }: Sender): Side {
  return server === undefined ? 'client' : 'server';
}

/** The legs that the sender of a request has begun with the same From tag. */
export function legsBegunBy(legs: readonly Call[], request: SipMessage, sender: Sender): readonly Call[] {
  const side = senderSide(sender);
  return legs.filter(
    (call) =>
      callerOf(call) === side && callerTag(call) === request.fromTag && call[side].host === sender.from.host,
  );
}

/**
 * The leg whose first request this one repeats, cancels, or acknowledges the refusal of (RFC 3261 section 17.2.3).
 * @param begun see {@link legsBegunBy}
 */
export function legOfTransaction(begun: readonly Call[], request: SipMessage): Call | undefined {
  const { method, cseq } = request;
  const numbered = begun.filter(
    (call) => firstRequestOf(call).cseq === cseq && (method !== 'ACK' || call.state === 'refused'),
  );
  const exact = numbered.find((call) => branchOf({ headers: call.request }) === branchOf(request));
  // Some phones make up a new branch. Whether that will do is for the other side to say.
  return exact ?? (method === 'CANCEL' && numbered.length === 1 ? numbered[0] : undefined);
}

/**
 * The leg of a request with a To tag. In a spiral, several have its tags, and the sender's address tells them apart.
 * @param leg what our route in it says
 */
export function legOfDialog(
  legs: readonly Call[],
  request: SipMessage,
  sender: Sender,
  leg: number,
): Match | undefined {
  let best: Match | undefined;
  let bestRank = 0;
  for (const call of legs)
    for (const asker of sides) {
      if (callerTag(call) !== (asker === callerOf(call) ? request.fromTag : request.toTag)) continue;
      const fit = fitOf(call, dialogFor(call, request, asker), asker, sender);
      const rank = fit === 0 ? 0 : 2 * fit + ((call.leg ?? 0) === leg ? 1 : 0);
      if (rank <= bestRank) continue;
      best = { call, asker };
      bestRank = rank;
    }
  return best;
}

/** How likely a sender is a side of a call; 0 if it cannot be. */
function fitOf(
  call: Call,
  dialog: Dialog | undefined,
  side: Side,
  { from, server, mayBeServer }: Sender,
): number {
  if (side === 'server' && !mayBeServer) return 0;
  const hop = hopTo(call, dialog, side);
  const ofDialog = dialog === undefined ? 0 : 3;
  if (isFrom(hop, from) || isFrom(call[side], from)) return ofDialog + 3;
  if (side === 'client' && server !== undefined) return 0;
  if (hop.host === from.host || call[side].host === from.host) return ofDialog + 2;
  // Who comes from elsewhere has to know the dialog: a phone that has moved does, and so may another server.
  return dialog !== undefined && (side === 'client' || server !== undefined) ? ofDialog + 1 : 0;
}

/** Whether a machine takes part in a call on this side. */
export function isHostOf(call: Call, side: Side, host: string): boolean {
  return call[side].host === host || dialogsOf(call).some((dialog) => dialog[side].hop?.host === host);
}

/** What a request outside of a dialog begins, if not a call. */
export function kindFor(method: string): Call['kind'] {
  if (method === 'INVITE') return undefined;
  return method === 'SUBSCRIBE' || method === 'REFER' ? 'subscription' : 'request';
}

/** Between whom a new leg is. */
export type Ends = Pick<Call, 'client' | 'server'> & Required<Pick<Call, 'caller' | 'isFlow' | 'topics'>>;

const keptHeaders = [
  'Via',
  'From',
  'To',
  'Call-ID',
  'CSeq',
  'Contact',
  'Record-Route',
  'Route',
  'Expires',
  'Event',
] as const;

/** @param legs the others with its Call-ID */
export function newLeg(request: SipMessage, ends: Ends, legs: readonly Call[], startedAtMs: number): Call {
  const { caller, client, server, isFlow, topics } = ends;
  // A new try takes the place of an earlier one that has left no dialog.
  const isReplaced = (old: Call): boolean =>
    (old.state === 'refused' || (old.kind === 'request' && isOver(old))) &&
    callerOf(old) === caller &&
    old.client.host === client.host &&
    firstRequestOf(old).cseq < request.cseq;
  const taken = legs.filter((old) => !isReplaced(old)).map((old) => old.leg ?? 0);
  let leg = 0;
  while (taken.includes(leg)) leg++;
  const call: Call = {
    id: request.callId,
    leg,
    caller,
    state: 'open',
    server,
    client,
    clientTag: caller === 'client' ? request.fromTag : '',
    serverTag: caller === 'server' ? request.fromTag : '',
    serverUri: '',
    streams: [],
    request: headersOf(request, keptHeaders),
    uri: request.uri,
    dialogs: [],
    isFlow,
    topics,
    revision: 0,
    startedAtMs,
  };
  const kind = kindFor(request.method);
  return kind === undefined ? call : { ...call, kind, keptMs: retransmissionMs };
}
