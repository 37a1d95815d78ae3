import { callerOf, isGivenUp, isLiveCall, isOver, otherSide } from '../call.ts';
import type { Call, Side } from '../call.ts';
import { retransmissionMs } from '../call-table.ts';
import { headerOf } from '../text-message.ts';
import { dialogFor, dialogsOf, maxDialogs, mediaDialog, newDialog, partyOf } from './dialog.ts';
import type { Dialog } from './dialog.ts';
import { afterAnswer, afterFirstAnswer, afterOffer } from './offer-answer.ts';
import type { Description } from './offer-answer.ts';
import type { OwnAddresses } from './own-addresses.ts';
import { disownsDialog, isUnconfirmed } from './phone-identity.ts';
import { uriOf } from './sip-fields.ts';
import type { SipMessage } from './sip-message.ts';
import { afterNotify, afterRejection, afterSubscribe } from './subscriptions.ts';

/** A message within a call, and what the dispatcher has found out about it. */
export interface Passing {
  readonly message: SipMessage;
  /** Who made the request, or the request of a response. */
  readonly asker: Side;
  readonly description: Description | undefined;
  /** Of the SUBSCRIBE or NOTIFY that a response answers, if known. */
  readonly event: string | undefined;
  readonly own: OwnAddresses;
  readonly dateMs: number;
}

/** How long a BYE waits for a client that has no connection. */
export const owedByeMs = 3_600_000;
/** Responses which say that the receiver of a BYE cannot be reached. Proxies turn 430 into 480. */
const unreachableStatuses = new Set([408, 430, 480]);

/** Number and method of the request that began a call. */
export function firstRequestOf({ request }: Call): { readonly cseq: number; readonly method: string } {
  const text = headerOf({ headers: request }, 'CSeq');
  return { cseq: Number.parseInt(text), method: text.replace(/^\d+\s+/, '') };
}

/** Whether a message is the request that began a call, or a response to it. */
export function isOfFirstRequest(call: Call, message: SipMessage, asker: Side): boolean {
  const { cseq, method } = firstRequestOf(call);
  return asker === callerOf(call) && message.cseq === cseq && message.method === method;
}

/** Whether a first request has had its effect, so that a receiver who has forgotten it would ring, or deliver it, again. */
export function isDone(call: Call, method: string): boolean {
  const isChallenge = call.status === 401 || call.status === 407;
  return (method === 'INVITE' || method === 'MESSAGE') && isOver(call) && !isChallenge;
}

/** The call after a request within one of its dialogs; the same object if nothing has changed. */
export function afterRequest(call: Call, passing: Passing): Call {
  const { message, asker, description, own } = passing;
  const isNotify = message.method === 'NOTIFY';
  const begins = isNotify && call.kind === 'subscription' && asker !== callerOf(call);
  const known = dialogFor(call, message, asker) ?? (begins ? newDialog(call, message, own) : undefined);
  if (known === undefined) return call;
  let dialog = withTarget(call, known, asker, passing);
  if (isNotify) dialog = afterNotify(dialog, message);
  const media = afterOffer(dialog.media, message, asker, description);
  if (media !== dialog.media) dialog = { ...dialog, media };
  return dialog === known ? call : withDialog(call, dialog);
}

/** The call after a response; the same object if nothing has changed. */
export function afterResponse(call: Call, passing: Passing): Call {
  const { message, asker, description } = passing;
  const { method, status = 0 } = message;
  if (status === 100) return call;
  if (isOfFirstRequest(call, message, asker)) return afterFirstResponse(call, passing);
  const known = dialogFor(call, message, asker);
  if (known === undefined) return call;
  const isSuccess = status >= 200 && status < 300;
  const mayBeFromTwin = asker === 'server' && disownsDialog(status) && isUnconfirmed(call);
  if (method === 'BYE' && mayBeFromTwin && isLiveCall(call)) return afterLostBye(call, known, asker);
  // Other failures, such as a demand for a password, end only the transaction (RFC 5057 section 5.1).
  if (method === 'BYE')
    return isSuccess || status === 481 || unreachableStatuses.has(status)
      ? afterBye(call, known, asker)
      : call;
  let dialog = isSuccess
    ? afterSubscribe(withTarget(call, known, otherSide(asker), passing), message)
    : afterRejection(known, message, passing.event);
  const media = afterAnswer(dialog.media, message, asker, description);
  if (media !== dialog.media) dialog = { ...dialog, media };
  return dialog === known ? call : withDialog(call, dialog);
}

/** The call after a side has hung up in one of its dialogs. */
export function afterBye(call: Call, dialog: Dialog, side: Side): Call {
  if (isOver(call) || dialog.call === 'none') return call;
  const after = withDialog(call, { ...dialog, call: 'none' });
  return isOver(after) ? { ...after, endReason: `${side}-bye` } : after;
}

/** The call after a BYE that the other side has not answered. A client on a connection gets it when it registers again. */
export function afterLostBye(call: Call, dialog: Dialog, side: Side): Call {
  const after = afterBye(call, dialog, side);
  const isByeOwed = isOver(after) && side === 'server' && call.client.transport !== undefined;
  return isByeOwed ? { ...after, isByeOwed, keptMs: owedByeMs } : after;
}

/** RFC 3261 sections 12.1 and 13.2.2. */
function afterFirstResponse(call: Call, { message, asker, description, own, dateMs }: Passing): Call {
  const { status = 0, toTag } = message;
  const isOpen = call.state === 'open';
  if (status >= 300)
    return isOpen
      ? { ...call, state: 'refused', status, endReason: status === 487 ? 'cancelled' : 'rejected' }
      : call;
  if (status < 200 && (!isOpen || toTag === '' || call.kind !== undefined)) return call;
  if (call.kind === 'request') return isOpen ? { ...call, state: 'ended', status } : call;
  const known = dialogFor(call, message, asker);
  const fresh = newDialog(call, message, own); // it may have other routes than an earlier response or NOTIFY
  if (call.kind === 'subscription')
    return known?.subscriptions.length === 0
      ? call
      : withDialog(call, afterSubscribe({ ...fresh, subscriptions: known?.subscriptions ?? [] }, message));
  if (known !== undefined && known.call !== 'early') return call; // sent again
  const media = afterFirstAnswer((known ?? fresh).media, otherSide(asker), description);
  // With 199, a proxy says that this fork is over (RFC 6228).
  const usage = status >= 200 ? 'confirmed' : status === 199 ? 'none' : 'early';
  const answered = isOpen && status >= 200 ? { ...call, status, answeredAtMs: dateMs } : call;
  return withDialog(answered, { ...fresh, call: usage, media });
}

/** A side may name another Contact (RFC 3261 section 12.2). */
function withTarget(call: Call, dialog: Dialog, side: Side, { message, own }: Passing): Dialog {
  if (!['INVITE', 'UPDATE', 'SUBSCRIBE', 'NOTIFY'].includes(message.method)) return dialog;
  const uri = uriOf(headerOf(message, 'Contact'));
  if (uri === '' || uri === dialog[side].uri) return dialog;
  return { ...dialog, [side]: partyOf(call, side, uri, dialog[side].routes, own) };
}

/** The call with a new or changed dialog, and all that follows from its dialogs. */
function withDialog(call: Call, dialog: Dialog): Call {
  if (call.kind === 'subscription' && isGivenUp(call)) return call; // a late response does not revive it
  const dialogs = [...dialogsOf(call)];
  const index = dialogs.findIndex(({ tag }) => tag === dialog.tag);
  // They are in the order in which they were confirmed.
  if (dialogs[index]?.call === dialog.call) dialogs[index] = dialog;
  else {
    if (index >= 0) dialogs.splice(index, 1);
    else if (dialogs.length === maxDialogs)
      dialogs.splice(
        dialogs.findIndex((old) => old.call !== 'confirmed'),
        1,
      );
    dialogs.push(dialog);
  }
  let subscribedMs = -1;
  for (const { subscriptions } of dialogs)
    for (const [, lastsMs] of subscriptions) subscribedMs = Math.max(subscribedMs, lastsMs);
  const main = mediaDialog(call, dialogs) ?? dialog;
  const isInward = callerOf(call) === 'client';
  const after: Call = {
    ...call,
    dialogs,
    state: call.kind === undefined ? stateWith(call, main) : subscribedMs < 0 ? 'ended' : 'established',
    clientTag: isInward ? call.clientTag : main.tag,
    serverTag: isInward ? main.tag : call.serverTag,
    serverUri: main.server.uri,
  };
  // The NOTIFYs about a transfer may come long after the BYE.
  return isLiveCall(after) ? after : { ...after, keptMs: Math.max(0, subscribedMs) + retransmissionMs };
}

function stateWith(call: Call, main: Dialog): Call['state'] {
  if (isOver(call)) return call.state;
  if (main.call === 'confirmed') return 'established';
  return call.state === 'open' ? 'open' : 'ended';
}
