// What a phone has missed while it had no connection, and gets over its next one.
import type { SipAddress } from '../address.ts';
import { callKey, isGivenUp, isLiveCall, isOver } from '../call.ts';
import type { Call } from '../call.ts';
import { retransmissionMs } from '../call-table.ts';
import { headerOf } from '../text-message.ts';
import type { TextMessage } from '../text-message.ts';
import { afterLostBye } from './call-state.ts';
import { dialogsOf } from './dialog.ts';
import type { SipMessage } from './sip-message.ts';
import type { SipProtocol } from './sip-protocol.ts';
import { timerCMs } from './transactions.ts';

/** Of one leg. With more, the oldest is forgotten. */
const maxOwedResponses = 4;

/** Keeps a final response that finds no connection. A refusal is kept until its ACK, since a connection may end at any time. */
export function withOwedResponse(
  protocol: SipProtocol,
  leg: Call,
  response: SipMessage,
  to: SipAddress,
): Call {
  const { start, headers, body, method, status = 0 } = response;
  // A callee repeats its 200 over any transport (RFC 3261 section 13.3.1.4).
  if (to.transport === undefined || method === 'REGISTER' || status < (method === 'INVITE' ? 300 : 200))
    return leg;
  const isRefusal = method === 'INVITE' && leg.state === 'refused';
  if (!isRefusal && protocol.host.isConnected(to)) return leg;
  const isOther = (kept: TextMessage): boolean => headerOf(kept, 'CSeq') !== headerOf(response, 'CSeq');
  const owed = [...(leg.owed ?? []).filter(isOther), { start, headers, body }].slice(-maxOwedResponses);
  const hasRung = isRefusal && dialogsOf(leg).length > 0; // its caller has no timer any more
  return { ...leg, owed, ...(hasRung && { keptMs: timerCMs }) };
}

/** A client has confirmed the end of a leg, by an ACK or a response. */
export function onEndConfirmed(protocol: SipProtocol, leg: Call): void {
  if (isOver(leg) && leg.client.transport !== undefined)
    protocol.calls.put({ ...leg, owed: [], isByeOwed: false, keptMs: retransmissionMs });
}

/** A leg that is about to leave its connection. If a BYE is still unanswered there, the leg ends, and its phone is owed that BYE. */
export function withPendingBye({ calls }: SipProtocol, leg: Call): Call {
  const closing = calls.activity(callKey(leg))?.closing;
  if (closing?.side !== 'server' || !isLiveCall(leg) || leg.client.transport === undefined) return leg;
  const dialog = dialogsOf(leg).find(({ tag }) => tag === closing.tag);
  return dialog === undefined ? leg : afterLostBye(leg, dialog, 'server');
}

/** Moves a leg to another flow, and sends there what its phone is owed. @returns the moved leg */
export function moveLeg({ calls, sipSender }: SipProtocol, leg: Call, client: SipAddress): Call {
  const { owed = [] } = leg;
  // A phone that reconnects again and again must not keep its ended legs for ever.
  const leftMs = calls.leftMs(callKey(leg));
  const left = isOver(leg) && leftMs < Infinity && { keptMs: Math.ceil(leftMs) };
  const moved: Call = {
    ...leg,
    ...left,
    client,
    // A disowned call counts again only when a device shows that it has the dialog.
    presence: leg.presence === 'dialog-unknown' ? leg.presence : 'present',
    owed: leg.state === 'refused' ? owed : [],
  };
  calls.put(moved);
  for (const response of owed) sipSender.transactions.respond(response, client, 'client');
  if (leg.isByeOwed === true || isGivenUp(leg)) sipSender.tellEnd(moved, ['client']);
  else if (leg.hasMissedNotify === true) sipSender.end(moved, 'no-answer');
  return moved;
}
