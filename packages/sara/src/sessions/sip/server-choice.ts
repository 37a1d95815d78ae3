import type { RefusalReason } from '../../admission/admission-control.ts';
import { orderedFor } from '../../selection/affinity.ts';
import type { Affinity } from '../../selection/affinity.ts';
import { isSameAddress } from '../address.ts';
import { callerOf, isAbandoned, isLiveCall, isOver } from '../call.ts';
import type { Call, SipServer } from '../call.ts';
import type { CallTable } from '../call-table.ts';
import type { Protocol } from '../protocol.ts';
import { headerOf, trimmed } from '../text-message.ts';
import { firstRequestOf } from './call-state.ts';
import { latestRegistration, registrationOf, userTopic } from './registrations.ts';
import { parseUri, uriOf, userOf } from './sip-fields.ts';
import type { SipMessage } from './sip-message.ts';

/** The call that a request replaces, joins or is about (RFC 3891, 3911, 4538). */
export function namedCall(calls: CallTable, request: SipMessage): Call | undefined {
  const field =
    headerOf(request, 'Replaces') || headerOf(request, 'Join') || headerOf(request, 'Target-Dialog');
  return field === '' ? undefined : calls.legs(trimmed(field.split(';', 1)[0] ?? '')).find(isLiveCall);
}

/** What requests have in common that the operator wants at one server. */
export function affinityTopic(request: SipMessage, affinity: Affinity | undefined): string | undefined {
  const uri = affinityUri(request, affinity);
  return userOf(uri) === '' ? undefined : userTopic(uri);
}

function affinityUri(request: SipMessage, affinity: Affinity | undefined): string {
  if (affinity === undefined) return '';
  if (request.method === 'REGISTER') return uriOf(headerOf(request, 'To'));
  return affinity === 'caller' ? uriOf(headerOf(request, 'From')) : request.uri;
}

/**
 * The server for a request of a client, or why it gets none.
 * @param offered those that take new calls, the best first
 * @param tried those that have failed this request
 */
export function chooseServer(
  protocol: Protocol,
  request: SipMessage,
  offered: readonly SipServer[],
  tried: readonly SipServer[] = [],
): SipServer | RefusalReason {
  const { calls, admission, host, options } = protocol;
  const isUsable = (server: SipServer): boolean =>
    !host.isDead(server.elementId) && !tried.some((failed) => isSameAddress(failed, server));
  const servers = offered.filter(isUsable);
  // A server gets another identifier when its `sara node` restarts.
  const offeredFor = (call: Call | undefined): SipServer | undefined =>
    servers.find((server) => isSameAddress(server, call?.server));
  const admit = (candidates: readonly SipServer[]): SipServer | RefusalReason =>
    request.method === 'INVITE'
      ? admission.choose(candidates, (elementId) => calls.countOf(elementId))
      : (candidates[0] ?? 'no-server');

  const topic = affinityTopic(request, options.affinity);
  const related =
    topic === undefined
      ? []
      : calls.about(topic).filter((call) => !isOver(call) && !isAbandoned(call) && isUsable(call.server));
  const registration = latestRegistration(related, affinityUri(request, options.affinity));

  const named = namedCall(calls, request);
  if (named !== undefined) {
    // A phone knows its own calls, and only its registrar knows the way to it. A server's own Contact is no phone.
    const isForPhone = options.affinity === 'callee' && parseUri(request.uri)?.host !== named.server.host;
    if (registration !== undefined && isForPhone) return offeredFor(registration) ?? registration.server;
    if (isUsable(named.server)) return named.server;
  }
  // A password has to reach the server that asked for it, and a corrected request the one that objected.
  const earlier = calls
    .legs(request.callId)
    .findLast(
      (call) =>
        callerOf(call) === 'client' &&
        (call.status ?? 0) < 500 &&
        call.uri === request.uri &&
        firstRequestOf(call).cseq < request.cseq,
    );
  const same = offeredFor(earlier);
  if (same !== undefined && admit([same]) === same) return same;

  // Subscriptions must not draw each other back to a server that is being drained.
  const home = registration ?? related.find((call) => call.kind !== 'subscription' || offeredFor(call));
  if (request.method === 'REGISTER') {
    const registrar = offeredFor(home ?? registrationOf(calls, uriOf(headerOf(request, 'Contact')), request));
    if (registrar !== undefined) return registrar;
  } else if (home !== undefined) return admit([offeredFor(home) ?? home.server]); // better refused than alone in a second conference
  return admit(topic === undefined ? servers : orderedFor(topic, servers));
}
