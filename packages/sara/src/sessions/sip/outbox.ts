import type { SipAddress } from '../address.ts';
import { callerOf, otherSide, sides } from '../call.ts';
import type { Call, Side } from '../call.ts';
import type { DispatcherHost } from '../protocol.ts';
import { writeMessage } from '../text-message.ts';
import type { HeaderField, TextMessage } from '../text-message.ts';
import { firstRequestOf } from './call-state.ts';
import { callerTag, dialogsOf, hopTo, newDialog } from './dialog.ts';
import type { Dialog } from './dialog.ts';
import { wayTo, withoutListener } from './flows.ts';
import type { OwnAddresses } from './own-addresses.ts';
import { answerTo, dialogRequest, transactionRequest } from './own-messages.ts';
import type { SipMessage } from './sip-message.ts';
import { Transactions } from './transactions.ts';
import { branchFrom, viaAddress } from './via.ts';

/** Sends what the dispatcher says in place of a client or a server. */
export class Outbox {
  readonly transactions: Transactions;
  readonly #host: DispatcherHost;
  readonly #own: OwnAddresses;

  constructor(host: DispatcherHost, own: OwnAddresses) {
    this.#host = host;
    this.#own = own;
    this.transactions = new Transactions(host);
  }

  /** Sends a request outside of any transaction. */
  send(request: TextMessage, to: SipAddress, side: Side): void {
    this.#host.sendSip(writeMessage(request), wayTo(to, requestUri(request)), side);
  }

  /** Where a response goes: as its Via says, unless a new connection has replaced that one since. */
  wayBack(via: SipAddress, call: Call, asker: Side): SipAddress {
    const known = call[asker];
    if (via.transport === undefined || via.host !== known.host || this.#host.isConnected(via)) return via;
    if (via.listeningPort !== undefined) return asker === 'client' ? known : via;
    // Behind NAT, the listening port that an older release has noted may be a neighbour's.
    return known.connection === undefined && known.listeningPort !== undefined
      ? withoutListener(known)
      : known;
  }

  /**
   * Answers a request in place of its receiver. An ACK is never answered.
   * @param duty 'keep' if a copy of the request must get the same answer
   */
  answer(request: Pick<SipMessage, 'headers' | 'method'>, status: string, side: Side, duty?: 'keep'): void {
    const to = viaAddress(request);
    if (to !== undefined && request.method !== 'ACK')
      this.transactions.respond(answerTo(request, status), to, side, duty);
  }

  /** Answers the first request of a call in place of its callee. */
  answerFirst(call: Call, status: string, duty?: 'repeat'): void {
    const first = { headers: call.request };
    const caller = callerOf(call);
    const to = this.wayBack(viaAddress(first) ?? call[caller], call, caller);
    this.transactions.respond(answerTo(first, status), to, caller, duty);
  }

  sendBye(call: Call, dialog: Dialog, side: Side): void {
    const bye = dialogRequest('BYE', call, dialog, side, this.#own);
    this.#request(bye, hopTo(call, dialog, side), side);
  }

  /**
   * Says that a call is over. A server that seems dead may only have slept.
   * @param status for a caller who waits: one that has heard it ring does not ask again
   */
  hangUp(call: Call, status: string, told: readonly Side[] = sides): void {
    const confirmed = dialogsOf(call).filter((dialog) => dialog.call === 'confirmed');
    const caller = callerOf(call);
    const callee = otherSide(caller);
    if (confirmed.length > 0) {
      this.transactions.forget({ headers: call.request }); // its 200 is no longer true
      for (const dialog of confirmed) for (const side of told) this.sendBye(call, dialog, side);
      return;
    }
    if (told.includes(caller)) this.answerFirst(call, status, 'repeat');
    if (told.includes(callee))
      this.#request(transactionRequest(call, this.firstVia(call)), call[callee], callee);
  }

  /** Our Via in the first request of a call, as its present callee got it. */
  firstVia(call: Call): HeaderField {
    const callee = otherSide(callerOf(call));
    const first = { headers: call.request, cseq: firstRequestOf(call).cseq, fromTag: callerTag(call) };
    return this.#own.via(call, callee, call[callee], branchFrom(first, call.tried?.length ?? 0));
  }

  /**
   * Ends an INVITE that nobody waits for any more, whatever its callee responds.
   * @param call with that callee
   */
  dismiss(call: Call, response: SipMessage, branch: string): void {
    const { status = 0 } = response;
    const side = otherSide(callerOf(call));
    const via = this.#own.via(call, side, call[side], branch);
    if (status < 200) this.#request(transactionRequest(call, via), call[side], side);
    else if (status >= 300) this.send(transactionRequest(call, via, response), call[side], side);
    else {
      const dialog = newDialog(call, response, this.#own);
      this.send(dialogRequest('ACK', call, dialog, side, this.#own), hopTo(call, dialog, side), side);
      this.sendBye(call, dialog, side);
    }
  }

  #request(request: TextMessage, to: SipAddress, side: Side): void {
    this.transactions.request(request, wayTo(to, requestUri(request)), side);
  }
}

function requestUri({ start }: TextMessage): string {
  return start.split(' ')[1] ?? '';
}
