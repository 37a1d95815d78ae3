import type { SipAddress } from '../address.ts';
import { callKey, callerOf, isGivenUp, isLiveCall, otherSide } from '../call.ts';
import type { Call, Side } from '../call.ts';
import { headerOf, withHeader } from '../text-message.ts';
import { isUnanswered } from './attempts.ts';
import type { Attempts } from './attempts.ts';
import { afterLostBye, isOfFirstRequest } from './call-state.ts';
import { dialogFor } from './dialog.ts';
import { wayTo } from './flows.ts';
import { answerTo, statusLine } from './own-messages.ts';
import { contactOf } from './phone-identity.ts';
import type { SipMessage } from './sip-message.ts';
import type { SipProtocol } from './sip-protocol.ts';
import type { Failure } from './transactions.ts';
import { branchOf } from './via.ts';

/** A caller whose connection has ended has this long to get a new one. Then the callee stops ringing. */
const reconnectMs = 3_000;

/** What follows when a request cannot be delivered, or a client's connection ends (RFC 3261 section 16.9, RFC 5626 section 5.3). */
export class Failures {
  readonly #protocol: SipProtocol;
  readonly #attempts: Attempts;
  readonly #respond: (call: Call, response: SipMessage, side: Side) => void;

  /** @param respond passes a response on as if it came from that side */
  constructor(
    protocol: SipProtocol,
    attempts: Attempts,
    respond: (call: Call, response: SipMessage, side: Side) => void,
  ) {
    this.#protocol = protocol;
    this.#attempts = attempts;
    this.#respond = respond;
  }

  /** A forwarded request will get no response from a side. @param sent its call at the time */
  onRequestFailed(sent: Call, request: SipMessage, side: Side, failure: Failure): void {
    const { method } = request;
    if (method === 'NOTIFY' && side === 'client') this.#onNotifyLost(sent);
    const call = this.#now(sent);
    // The sender's own timer F has fired, too (RFC 4320 section 4.2).
    if (call === undefined || (failure === 'timeout' && method !== 'INVITE')) return;
    if (call.tried?.length !== sent.tried?.length) return; // another server has it by now
    const delivery = side === 'server' ? this.#attempts.deliveries.find(call, request) : undefined;
    if (delivery?.state === 'gave-up') return;
    if (failure === 'broken') delivery?.onLoss(call.server);
    else if (failure === 'unreachable') delivery?.onRefused(call.server);
    const status = statusFor(call, side, failure);
    if (failure !== 'timeout') this.#protocol.refusals.drop('no-flow', call[side], request);
    const isFirst = isOfFirstRequest(call, request, otherSide(side));
    const fail = (known: Call): void => {
      if (isFirst && method === 'INVITE') this.#giveUp(known, status, failure !== 'unreachable');
      else this.#answer(known, request, side, status, failure);
    };
    // A MESSAGE that may have arrived must not be delivered again.
    const mayRepeat = failure === 'unreachable' || method === 'INVITE' || method === 'REGISTER';
    if (!isFirst || !mayRepeat) fail(call);
    else
      this.#attempts.retry(call, (isSettled) => {
        if (!isSettled) fail(this.#now(call) ?? call);
      });
  }

  /** The connection of a client that calls has ended. It may listen for a new one, or open one and register. */
  onCallerLost(lost: Call): void {
    const { host } = this.#protocol;
    const call = this.#now(lost);
    if (call?.state !== 'open') return;
    host.flowTo(clientOf(call), 'client');
    host.setTimer(reconnectMs, () => {
      const later = this.#now(call);
      if (later?.client.transport !== undefined && !host.isConnected(clientOf(later)))
        this.#giveUp(later, 503, true);
    });
  }

  /** Looks after a ringing call whose connection no transaction knows: another dispatcher's, or one that has replaced the first. */
  check(call: Call): void {
    if (call.state !== 'open' || call.client.transport === undefined) return;
    if (this.#protocol.host.isConnected(clientOf(call))) return;
    if (callerOf(call) === 'client') this.onCallerLost(call);
    else {
      const invite = { headers: withHeader(call.request, 'Via', this.#protocol.sipSender.firstVia(call)[1]) };
      this.#protocol.sipSender.transactions.resume(invite, clientOf(call), 'client', (failure) => {
        const later = this.#now(call);
        if (later !== undefined) this.#giveUp(later, statusFor(later, 'client', failure), false);
      });
    }
  }

  /** Ends a cancelled call in place of a callee that may never have got the INVITE. No later copy of that INVITE goes on. */
  cancel(call: Call, told?: readonly Side[]): void {
    const { host, sipSender } = this.#protocol;
    sipSender.end({ ...call, endedAtMs: host.dateMs() }, 'cancelled', 487, told);
  }

  /** The callee has responded to a CANCEL with 481. If the INVITE was lost, its next copy would ring with nobody left to cancel it. */
  onCancelUnmatched(call: Call, response: SipMessage): void {
    const isOfInvite =
      branchOf(response) === branchOf({ headers: [this.#protocol.sipSender.firstVia(call)] });
    if (isOfInvite && isLiveCall(call) && isUnanswered(call)) this.cancel(call, [callerOf(call)]);
  }

  /** The call as it is now, unless it is gone, or another dispatcher looks after it. */
  #now(call: Call): Call | undefined {
    const { calls, host } = this.#protocol;
    const now = host.isActive() ? calls.get(callKey(call)) : undefined;
    // A new try of the caller takes the place of a refused one.
    return now !== undefined && cseqOf(now) === cseqOf(call) ? now : undefined;
  }

  /** Ends a call that rings. @param mayRing whether its callee may have got the INVITE */
  #giveUp(call: Call, status: number, mayRing: boolean): void {
    if (call.state !== 'open') return;
    this.#attempts.end(call);
    this.#protocol.sipSender.end(call, 'no-answer', status, mayRing ? undefined : [callerOf(call)]);
  }

  /** The subscriber's lamp is wrong now, and the server may drop the subscription without a word (RFC 6665 section 4.2.2). */
  #onNotifyLost(sent: Call): void {
    const { calls, host, sipSender } = this.#protocol;
    const call = this.#now(sent);
    if (call?.kind !== 'subscription' || isGivenUp(call)) return;
    const keptMs = Math.max(call.keptMs ?? 0, sent.keptMs ?? 0); // the NOTIFY may have been the last one
    if (host.isConnected(call.client)) sipSender.end({ ...call, keptMs }, 'no-answer');
    else calls.put({ ...call, hasMissedNotify: true, keptMs });
  }

  #answer(call: Call, request: SipMessage, side: Side, status: number, failure: Failure): void {
    const answer = answerTo(request, statusLine({ status }));
    this.#respond(call, { ...request, ...answer, status, uri: '' }, side);
    const asker = otherSide(side);
    const dialog = request.method === 'BYE' && isLiveCall(call) ? dialogFor(call, request, asker) : undefined;
    if (dialog === undefined) return;
    // Who has said BYE does not say it again, whatever the answer is.
    this.#protocol.calls.put(afterLostBye(call, dialog, asker));
    if (failure === 'broken') this.#protocol.sipSender.sendBye(call, dialog, side);
  }
}

function statusFor({ isFlow }: Call, side: Side, failure: Failure): number {
  if (failure === 'timeout') return 408;
  return side === 'client' && isFlow === true ? 430 : 503;
}

function cseqOf({ request }: Call): string {
  return headerOf({ headers: request }, 'CSeq');
}

function clientOf(call: Call): SipAddress {
  return wayTo(call.client, contactOf(call));
}
