// Each phone's present connection, and what the phone is owed. A phone's record is the set of legs under its topic, since legs
// are what a standby of any release copies. They move together, whatever their kind and state, and only here.
import { transportName } from '../address.ts';
import type { SipAddress } from '../address.ts';
import { callKey, callerOf, isGivenUp, isOver } from '../call.ts';
import type { Call } from '../call.ts';
import { retransmissionMs } from '../call-table.ts';
import { inSlices } from '../slices.ts';
import { headerOf } from '../text-message.ts';
import type { TextMessage } from '../text-message.ts';
import { dialogsOf, mediaDialog } from './dialog.ts';
import { isSameFlow } from './flows.ts';
import { userTopic } from './registrations.ts';
import { parseUri, uriOf } from './sip-fields.ts';
import type { SipMessage } from './sip-message.ts';
import type { SipProtocol } from './sip-protocol.ts';
import { timerCMs } from './transactions.ts';

/** Of one leg. With more, the oldest is forgotten. */
const maxOwedResponses = 4;

/** A phone is at this connection now. @param replaces whether its last connection is over even if that still seems open */
export function movePhone(protocol: SipProtocol, contact: string, from: SipAddress, replaces = false): void {
  const { calls, host } = protocol;
  inSlices(host, calls.about(phoneTopic(from, contact)).map(callKey), (key) => {
    const leg = host.isActive() ? calls.get(key) : undefined;
    if (leg === undefined || isSameFlow(leg.client, from)) return;
    // Its Contact may name the port of the new connection. But of two phones of one user, each keeps its legs.
    if ((replaces && contactOf(leg) === contact) || !host.isConnected(leg.client))
      moveLeg(protocol, leg, from);
  });
}

/** The other dispatcher may bring a leg after its phone has registered here. */
export function findPhone(protocol: SipProtocol, leg: Call): void {
  const user = uriOf(headerOf({ headers: leg.request }, callerOf(leg) === 'client' ? 'From' : 'To'));
  for (const { kind, uri = '', client } of protocol.calls.about(userTopic(user)))
    if (kind === 'registration' && protocol.host.isConnected(client)) movePhone(protocol, uri, client);
}

/** A client has sent a request within a leg, maybe from a new address. @returns the leg after that */
export function followClient(protocol: SipProtocol, leg: Call, from: SipAddress): Call {
  if (isSameFlow(leg.client, from)) return leg;
  moveLeg(protocol, leg, from);
  if (!protocol.host.isConnected(leg.client)) movePhone(protocol, contactOf(leg), from);
  return protocol.calls.get(callKey(leg)) ?? leg;
}

/** Keeps a final response that finds no connection. A refusal is kept until its ACK, since a connection may end at any time. */
export function noteResponse(protocol: SipProtocol, key: string, response: SipMessage, to: SipAddress): void {
  const { start, headers, body, method, status = 0 } = response;
  const leg = to.transport === undefined ? undefined : protocol.calls.get(key);
  // The other dispatcher may have brought legs of this phone while its REGISTER was under way.
  if (leg && method === 'REGISTER' && protocol.host.isConnected(to)) movePhone(protocol, contactOf(leg), to);
  // A callee repeats its 200 over any transport (RFC 3261 section 13.3.1.4).
  if (leg === undefined || method === 'REGISTER' || status < (method === 'INVITE' ? 300 : 200)) return;
  const isRefusal = method === 'INVITE' && leg.state === 'refused';
  if (!isRefusal && protocol.host.isConnected(to)) return;
  const isOther = (kept: TextMessage): boolean => headerOf(kept, 'CSeq') !== headerOf(response, 'CSeq');
  const owed = [...(leg.owed ?? []).filter(isOther), { start, headers, body }].slice(-maxOwedResponses);
  const hasRung = isRefusal && dialogsOf(leg).length > 0; // its caller has no timer any more
  protocol.calls.put({ ...leg, owed, ...(hasRung && { keptMs: timerCMs }) });
}

/** A client has confirmed the end of a leg, by an ACK or a response. */
export function onEndConfirmed(protocol: SipProtocol, leg: Call): void {
  if (isOver(leg) && leg.client.transport !== undefined)
    protocol.calls.put({ ...leg, owed: [], isByeOwed: false, keptMs: retransmissionMs });
}

function moveLeg({ calls, outbox }: SipProtocol, leg: Call, client: SipAddress): void {
  const { owed = [] } = leg;
  // A phone that reconnects again and again must not keep its ended legs for ever.
  const left = isOver(leg) && { keptMs: Math.ceil(calls.leftMs(callKey(leg))) };
  const moved = { ...leg, ...left, client, owed: leg.state === 'refused' ? owed : [] };
  calls.put(moved);
  for (const response of owed) outbox.transactions.respond(response, client, 'client');
  if (leg.isByeOwed === true || isGivenUp(leg)) outbox.tellEnd(moved, ['client']);
  else if (leg.hasMissedNotify === true) outbox.end(moved, 'no-answer');
}

/** A new leg as part of its phone's record. */
export function withPhone(leg: Call, contact: string): Call {
  if (leg.client.transport === undefined || contact === '') return leg;
  return { ...leg, topics: [...(leg.topics ?? []), phoneTopic(leg.client, contact)] };
}

/** The Contact of a leg's client. */
export function contactOf(leg: Call): string {
  const dialog = mediaDialog(leg) ?? dialogsOf(leg).at(-1);
  if (dialog !== undefined) return dialog.client.uri;
  return callerOf(leg) === 'client' ? uriOf(headerOf({ headers: leg.request }, 'Contact')) : (leg.uri ?? '');
}

function phoneTopic(client: SipAddress, contact: string): string {
  const uri = parseUri(contact);
  return `${transportName(client)} ${client.host} ${uri?.user ?? ''}@${uri?.host ?? ''}`;
}
