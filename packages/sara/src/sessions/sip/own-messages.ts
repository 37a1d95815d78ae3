import { hashOf } from '@rserpool/pool-engine';
import { addressText } from '../address.ts';
import { callKey, callerOf, otherSide } from '../call.ts';
import type { Call, Side } from '../call.ts';
import { headerOf, headersOf } from '../text-message.ts';
import type { HeaderField, TextMessage } from '../text-message.ts';
import { firstRequestOf } from './call-state.ts';
import { hopTo, maxDialogs } from './dialog.ts';
import type { Dialog } from './dialog.ts';
import type { OwnAddresses } from './own-addresses.ts';
import { fitsRequestLine, tagOf, uriOf, valuesOf } from './sip-fields.ts';
import type { SipMessage } from './sip-message.ts';

/** Above all that a side has sent. */
const lastCseq = 2_000_000_000;
export const isOwnCseq = ({ cseq }: SipMessage): boolean => cseq >= lastCseq && cseq <= lastCseq + maxDialogs;
/**
 * Of the OPTIONS that asks a phone whether it has a dialog. After a higher number, the phone would reject its peer's next request.
 * It may reject this one with 500, but only if it has the dialog (RFC 3261 section 12.2.2).
 */
export const probeCseq = 0;
/** In responses that the dispatcher makes up. */
export const ownTag = 'sara';

/** Says that the pool has no room. Only this 503 asks its receiver to stay away for a while, with all its requests. */
export const unavailable = '503 Service Unavailable';
/** For a request that has lost two servers. After a 503, its sender would take it to further servers (RFC 3263 section 4.3). */
export const gaveUpStatus = 500;
export const gaveUp = `${gaveUpStatus} Servers Lost During Request`;
const reasonPhrases: Readonly<Record<number, string>> = {
  408: 'Request Timeout',
  430: 'Flow Failed',
  480: 'Temporarily Unavailable',
  486: 'Busy Here',
  487: 'Request Terminated',
  503: 'Connection Failed',
};

/** Code and phrase of a call's final response, of which only the code is kept. */
export function statusLine(call: Pick<Call, 'status' | 'endReason'>): string {
  if (call.endReason === 'server-lost') return call.status === gaveUpStatus ? gaveUp : unavailable;
  const { status = 500 } = call;
  return `${status} ${reasonPhrases[status] ?? (status < 300 ? 'OK' : 'Refused')}`;
}

/** A response of the dispatcher itself. */
export function answerTo(request: Pick<TextMessage, 'headers'>, status: string): TextMessage {
  const called = headerOf(request, 'To');
  const headers: HeaderField[] = [
    ...headersOf(request, ['Via', 'From', 'Call-ID', 'CSeq']),
    ['To', tagOf(called) === '' ? `${called};tag=${ownTag}` : called],
  ];
  if (status === unavailable) headers.push(['Retry-After', '5']);
  if (status.startsWith('420')) headers.push(['Unsupported', valuesOf(request, 'Proxy-Require').join(', ')]);
  return { start: `SIP/2.0 ${status}`, headers, body: '' };
}

/** A request to one side of a dialog, in the name of the other (RFC 3261 section 12.2.1.1). */
export function dialogRequest(
  method: 'ACK' | 'BYE' | 'NOTIFY' | 'OPTIONS',
  call: Call,
  dialog: Dialog,
  side: Side,
  own: OwnAddresses,
  cseq = method === 'ACK' ? firstRequestOf(call).cseq : lastCseq,
): TextMessage {
  const first = { headers: call.request };
  const caller = headerOf(first, 'From');
  const callee = `${headerOf(first, 'To')};tag=${dialog.tag}`;
  const isForCaller = side === callerOf(call);
  const hop = hopTo(call, dialog, side);
  const { uri, routes } = dialog[side];
  const branch = `z9hG4bK-${method}${cseq > lastCseq ? cseq : ''}-${side}-${hashOf(callKey(call))}-${hashOf(caller + callee)}`;
  return {
    start: `${method} ${fitsRequestLine(uri) ? uri : `sip:${addressText(hop)}`} SIP/2.0`,
    headers: [
      own.via(call, side, hop, branch),
      ...routes.map((route) => ['Route', route] as const),
      ['From', isForCaller ? callee : caller],
      ['To', isForCaller ? caller : callee],
      ['Call-ID', call.id],
      ['CSeq', `${cseq} ${method}`],
      ['Max-Forwards', '70'],
    ],
    body: '',
  };
}

/** A NOTIFY for each event of a dialog, upon which its subscriber subscribes again at once (RFC 6665 section 4.1.3). */
export function deactivations(call: Call, dialog: Dialog, own: OwnAddresses): readonly TextMessage[] {
  const notified = dialog.subscriptions.map(([event]) => event.replace(/;$/, '').replace(';', ';id='));
  const events = notified.some(Boolean) ? notified : [headerOf({ headers: call.request }, 'Event')];
  return events.filter(Boolean).map((event, index) => {
    const notify = dialogRequest('NOTIFY', call, dialog, callerOf(call), own, lastCseq + index);
    const contact = ['Contact', `<${dialog[otherSide(callerOf(call))].uri}>`] as const;
    const state = ['Subscription-State', 'terminated;reason=deactivated'] as const;
    return { ...notify, headers: [...notify.headers, contact, ['Event', event], state] };
  });
}

/**
 * Cancels the INVITE of a call, or acknowledges its refusal (RFC 3261 sections 9.1 and 17.1.1.3).
 * @param via ours in that INVITE
 */
export function transactionRequest(call: Call, via: HeaderField, refusal?: SipMessage): TextMessage {
  const first = { headers: call.request };
  const method = refusal === undefined ? 'CANCEL' : 'ACK';
  return {
    start: `${method} ${call.uri ?? uriOf(headerOf(first, 'To'))} SIP/2.0`,
    headers: [
      via,
      ...headersOf(first, ['Route', 'From', 'Call-ID']),
      ['To', headerOf(refusal ?? first, 'To')],
      ['CSeq', `${firstRequestOf(call).cseq} ${method}`],
      ['Max-Forwards', '70'],
    ],
    body: '',
  };
}
