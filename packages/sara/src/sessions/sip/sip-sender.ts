import { isWebSocket } from '../address.ts';
import type { SipAddress } from '../address.ts';
import { callerOf, otherSide, sides } from '../call.ts';
import type { Call, EndReason, Side } from '../call.ts';
import { retransmissionMs } from '../call-table.ts';
import type { DispatcherHost, Protocol } from '../protocol.ts';
import { writeMessage } from '../text-message.ts';
import type { HeaderField, TextMessage } from '../text-message.ts';
import { firstRequestOf, owedByeMs } from './call-state.ts';
import { callerTag, dialogsOf, hopTo, newDialog } from './dialog.ts';
import type { Dialog } from './dialog.ts';
import { wayTo, withoutListener } from './flows.ts';
import type { OwnAddresses } from './own-addresses.ts';
import {
  answerTo,
  deactivations,
  dialogRequest,
  probeCseq,
  statusLine,
  transactionRequest,
} from './own-messages.ts';
import type { SipMessage } from './sip-message.ts';
import { Transactions, timerCMs } from './transactions.ts';
import { branchFrom, viaAddress } from './via.ts';

/** Sends what the dispatcher says in place of a client or a server. */
export class SipSender {
  readonly transactions: Transactions;
  readonly #host: DispatcherHost;
  readonly #calls: Protocol['calls'];
  readonly #own: OwnAddresses;

  constructor({ host, calls }: Protocol, own: OwnAddresses) {
    this.#host = host;
    this.#calls = calls;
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
    if (via.transport === undefined) return via;
    // After a change of networks, the old connection may still seem open. Behind a web proxy, even the address stays the same.
    const mayHaveMoved =
      asker === 'client' && call.isFlow === true && (via.host !== known.host || isWebSocket(via));
    if (mayHaveMoved && this.#host.isConnected(known)) return known;
    if (via.host !== known.host || this.#host.isConnected(via)) return via;
    if (via.listeningPort !== undefined) return asker === 'client' ? known : via;
    // Behind NAT, the listening port from a Path without `flow` may be a neighbour's.
    const isDoubtful = known.connection === undefined && known.listeningPort !== undefined;
    return isDoubtful ? withoutListener(known) : known;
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

  /** Asks the client whether it still has a dialog. */
  sendProbe(call: Call, dialog: Dialog): void {
    this.#request(
      dialogRequest('OPTIONS', call, dialog, 'client', this.#own, probeCseq),
      call.client,
      'client',
    );
  }

  /**
   * Ends a call or a subscription, and tells its ends. A client on a connection is owed that news until it confirms it.
   * @param status for a caller who waits: one that has heard it ring does not ask again
   */
  end(call: Call, endReason: EndReason, status = 503, told: readonly Side[] = sides): void {
    const isOpen = call.state === 'open';
    const mayRely = callerOf(call) === 'client' || dialogsOf(call).length > 0;
    const owedMs = isOpen ? timerCMs : (call.keptMs ?? owedByeMs);
    const keptMs = mayRely && call.client.transport !== undefined ? owedMs : retransmissionMs;
    const end = isOpen ? ({ state: 'refused', status } as const) : ({ state: 'ended' } as const);
    const ended = { ...call, ...end, endReason, keptMs };
    this.#calls.put(ended);
    this.tellEnd(ended, told);
  }

  /** Says that a leg is over, maybe not for the first time. A server that seems dead may only have slept. */
  tellEnd(call: Call, told: readonly Side[] = sides): void {
    const dialogs = dialogsOf(call);
    const caller = callerOf(call);
    const callee = otherSide(caller);
    if (call.kind === 'subscription') {
      // The notifier learns it from the 481 for its next NOTIFY.
      for (const dialog of told.includes(caller) ? dialogs : [])
        for (const notify of deactivations(call, dialog, this.#own))
          this.#request(notify, hopTo(call, dialog, caller), caller);
    } else if (call.state === 'ended') {
      this.transactions.forget({ headers: call.request }); // its 200 is no longer true
      const confirmed = dialogs.filter((dialog) => dialog.call === 'confirmed');
      for (const dialog of call.isByeOwed === true ? dialogs.slice(-1) : confirmed)
        for (const side of told) this.sendBye(call, dialog, side);
    } else {
      if (told.includes(caller)) this.answerFirst(call, statusLine(call), 'repeat');
      if (told.includes(callee))
        this.#request(transactionRequest(call, this.firstVia(call)), call[callee], callee);
    }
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
