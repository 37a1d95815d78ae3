import type { Timer } from '@rserpool/core';
import type { SipAddress } from '../address.ts';
import { callerOf, otherSide, sides } from '../call.ts';
import type { Call, Side } from '../call.ts';
import { retransmissionMs } from '../call-table.ts';
import type { DispatcherHost } from '../protocol.ts';
import { headerOf, writeMessage } from '../text-message.ts';
import type { TextMessage } from '../text-message.ts';
import { firstRequestOf } from './call-state.ts';
import { callerTag, dialogsOf, hopTo, newDialog } from './dialog.ts';
import type { Dialog } from './dialog.ts';
import type { OwnAddresses } from './own-addresses.ts';
import { answerTo, dialogRequest, transactionRequest } from './own-messages.ts';
import type { SipMessage } from './sip-message.ts';
import { branchFrom, branchOf, viaAddress } from './via.ts';

/** RFC 3261 section 17: timers E and F for requests other than INVITE, G and H for refusals. */
const firstWaitMs = 500;
const longestWaitMs = 4_000;

/** Sends messages, and repeats those that nobody else would. */
export class Outbox {
  readonly #host: DispatcherHost;
  readonly #own: OwnAddresses;
  readonly #timers = new Map<string, Timer>();

  constructor(host: DispatcherHost, own: OwnAddresses) {
    this.#host = host;
    this.#own = own;
  }

  send(message: TextMessage, to: SipAddress, side: Side): void {
    this.#host.sendSip(writeMessage(message), to, side);
  }

  /** Sends a request until it is answered, or the refusal of an INVITE until it is acknowledged. */
  sendUntilAnswered(message: TextMessage, to: SipAddress, side: Side): void {
    const key = keyOf(
      message,
      message.start.startsWith('SIP/') ? 'ACK' : (message.start.split(' ', 1)[0] ?? ''),
    );
    const endMs = this.#host.nowMs() + retransmissionMs;
    const sendAgain = (waitMs: number): void => {
      this.send(message, to, side);
      if (this.#host.nowMs() + waitMs > endMs) this.#timers.delete(key);
      else
        this.#timers.set(
          key,
          this.#host.setTimer(waitMs, () => sendAgain(Math.min(2 * waitMs, longestWaitMs))),
        );
    };
    this.#timers.get(key)?.cancel();
    sendAgain(firstWaitMs);
  }

  /** @param answer a response, or an ACK */
  onAnswer(answer: SipMessage): void {
    const { method, status = 200 } = answer;
    if (this.#timers.size === 0 || (status < 200 && method !== 'INVITE')) return;
    const key = keyOf(answer, method);
    this.#timers.get(key)?.cancel();
    this.#timers.delete(key);
  }

  /** Answers a request in place of its receiver. An ACK is never answered. */
  answer(request: SipMessage, status: string, side: Side): void {
    const to = viaAddress(request);
    if (to !== undefined && request.method !== 'ACK') this.send(answerTo(request, status), to, side);
  }

  /** Answers the first request of a client in place of its server. */
  answerFirst(call: Call, status: string): void {
    const first = { headers: call.request };
    this.send(answerTo(first, status), viaAddress(first) ?? call.client, 'client');
  }

  sendBye(call: Call, dialog: Dialog, side: Side): void {
    const bye = dialogRequest('BYE', call, dialog, side, this.#own);
    this.sendUntilAnswered(bye, hopTo(call, dialog, side), side);
  }

  /**
   * Tells both sides that a call is over. A server that seems dead may only have slept.
   * @param status for a caller who waits: one that has heard it ring does not ask again
   */
  hangUp(call: Call, status: string): void {
    const confirmed = dialogsOf(call).filter((dialog) => dialog.call === 'confirmed');
    for (const dialog of confirmed) for (const side of sides) this.sendBye(call, dialog, side);
    if (confirmed.length > 0) return;
    const first = { headers: call.request };
    const caller = callerOf(call);
    const callee = otherSide(caller);
    this.sendUntilAnswered(answerTo(first, status), viaAddress(first) ?? call[caller], caller);
    const branch = branchFrom(
      { ...first, cseq: firstRequestOf(call).cseq, fromTag: callerTag(call) },
      call.tried?.length ?? 0,
    );
    this.sendUntilAnswered(
      transactionRequest(call, this.#own.via(call, callee, call[callee], branch)),
      call[callee],
      callee,
    );
  }

  /**
   * Ends an INVITE that nobody waits for any more, whatever its callee responds.
   * @param call with that callee
   */
  dismiss(call: Call, response: SipMessage, branch: string): void {
    const { status = 0 } = response;
    const side = otherSide(callerOf(call));
    const via = this.#own.via(call, side, call[side], branch);
    if (status < 200) this.sendUntilAnswered(transactionRequest(call, via), call[side], side);
    else if (status >= 300) this.send(transactionRequest(call, via, response), call[side], side);
    else {
      const dialog = newDialog(call, response, this.#own);
      this.send(dialogRequest('ACK', call, dialog, side, this.#own), hopTo(call, dialog, side), side);
      this.sendBye(call, dialog, side);
    }
  }
}

function keyOf(message: TextMessage, method: string): string {
  return `${method} ${branchOf(message)} ${headerOf(message, 'Call-ID')}`;
}
