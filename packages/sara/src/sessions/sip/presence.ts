// Finds answered calls whose phone has gone without a BYE, so that they stop counting for admission and drains.
// A missing connection never ends a call, since audio that bypasses the dispatcher may still flow.
import { isWebSocket } from '../address.ts';
import { callKey, callerOf, isLiveCall } from '../call.ts';
import type { Call, Presence } from '../call.ts';
import { retransmissionMs } from '../call-table.ts';
import { mediaDialog } from './dialog.ts';
import { wayTo } from './flows.ts';
import { contactOf } from './phone-identity.ts';
import type { SipMessage } from './sip-message.ts';
import type { SipProtocol } from './sip-protocol.ts';

/** Counts from the sweep that first misses the phone. Sweeps are 10 s apart, so a phone has 30 to 40 s in all. */
const reconnectLimitMs = 25_000;
/** Relayed media of this age shows that a phone is there, even without a connection. */
const recentMediaMs = 10_000;

/** Call this at each sweep of an answered call. */
export function checkPresence(protocol: SipProtocol, call: Call): void {
  const { calls, host } = protocol;
  if (call.presence === 'dialog-unknown') {
    // Asks until a response is conclusive; see `onProbeResponse`.
    if (answeredAgoMs(protocol, call) < 2 * retransmissionMs) probeDialog(protocol, call);
  } else if (!isPhoneMissing(protocol, call))
    setPresence(protocol, call, isPeerGone(protocol, call) ? 'peer-gone' : 'present');
  else if (call.presence === 'peer-gone') setPresence(protocol, call, 'disconnected');
  else if (call.presence === 'reconnecting') {
    if (host.dateMs() - (call.missedAtMs ?? 0) > reconnectLimitMs)
      setPresence(protocol, call, 'disconnected');
    else host.flowTo(wayTo(call.client, contactOf(call)), 'client'); // a phone that listens may only have closed an idle connection
  } else if (call.presence !== 'disconnected')
    calls.amend({ ...call, presence: 'reconnecting', missedAtMs: host.dateMs() });
}

/** Asks a phone that has returned whether it still has a call. Some discard their calls when their connection ends. */
export function probeDialog(protocol: SipProtocol, call: Call): void {
  const dialog = mediaDialog(call);
  const needsProbe = isWatched(protocol, call) && (call.isBypassed === true || isWebSocket(call.client));
  if (needsProbe && dialog !== undefined) protocol.outbox.sendProbe(call, dialog);
}

/** @param isFromOriginalDevice false if a twin of the phone may have responded, which knows nothing about the call */
export function onProbeResponse(
  protocol: SipProtocol,
  call: Call,
  { status = 0 }: SipMessage,
  isFromOriginalDevice: boolean,
): void {
  if (status < 200 || !isWatched(protocol, call)) return;
  // A caller has no dialog until it gets the 200, which its server may still be repeating.
  const mayAwaitAnswer = callerOf(call) === 'client' && answeredAgoMs(protocol, call) < retransmissionMs;
  if (status === 481 && isFromOriginalDevice && !mayAwaitAnswer) {
    const ended = { ...call, endedAtMs: protocol.host.dateMs(), keptMs: retransmissionMs };
    protocol.outbox.end(ended, 'closed', status, ['server']);
  } else {
    // A page that was reloaded has a new Contact, and responds to the old one with 404.
    setPresence(protocol, call, status === 481 || status === 404 ? 'dialog-unknown' : 'present');
  }
}

/** Whether it is an answered call of a phone on a connection. The connection of a proxy or trunk says nothing about its calls. */
function isWatched({ host, options }: SipProtocol, call: Call): boolean {
  const { client, isFlow, state } = call;
  const isPhone = isFlow === true && client.transport !== undefined && !host.isTrunk(client.host);
  return isPhone && isLiveCall(call) && state === 'established' && options.reportsLostFlows !== false;
}

function isPhoneMissing(protocol: SipProtocol, call: Call): boolean {
  const { calls, host } = protocol;
  if (!isWatched(protocol, call) || host.isConnected(call.client)) return false;
  return host.nowMs() - (calls.activity(callKey(call))?.mediaAtMs.client ?? -Infinity) > recentMediaMs;
}

/** A call between two phones passes twice, with the same tags on opposite sides. */
function isPeerGone({ calls }: SipProtocol, call: Call): boolean {
  const peer = calls
    .legs(call.id)
    .find((leg) => leg.clientTag === call.serverTag && leg.serverTag === call.clientTag);
  return peer?.presence === 'disconnected' || peer?.presence === 'dialog-unknown';
}

function setPresence({ calls }: SipProtocol, call: Call, presence: Presence): void {
  if (presence !== (call.presence ?? 'present')) calls.amend({ ...call, presence });
}

function answeredAgoMs({ host }: SipProtocol, { answeredAtMs = 0 }: Call): number {
  return host.dateMs() - answeredAtMs;
}
