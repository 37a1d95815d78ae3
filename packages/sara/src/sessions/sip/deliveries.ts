import { callKey, isLiveCall } from '../call.ts';
import type { Call } from '../call.ts';
import { retransmissionMs } from '../call-table.ts';
import { Delivery } from './delivery.ts';
import { gaveUp, gaveUpStatus } from './own-messages.ts';
import type { SipMessage } from './sip-message.ts';
import type { SipProtocol } from './sip-protocol.ts';

/** Of one generation. With more requests without a final response, the oldest are forgotten sooner. */
const maxDeliveries = 100_000;

/** Tries to give a request to another server. @returns false if it has to stay where it is */
type Move = (call: Call, request: SipMessage, onStuck: () => void) => boolean;

/**
 * Keeps a request that kills its servers from emptying the pool. Each copy for a server passes here, whether the client or the dispatcher
 * has repeated it. Copies go on for as long as the server is not lost, since UDP needs them. A lost server gets another one only if the
 * request can go nowhere else. The dispatcher cannot pause, so the request fails at its second loss.
 */
export class Deliveries {
  readonly #protocol: SipProtocol;
  readonly #move: Move;
  /** Two generations, so that no request needs a timer. Each lasts as long as a client repeats a request. */
  #newer = new Map<string, Delivery>();
  #older = new Map<string, Delivery>();
  #newerSinceMs = -Infinity;

  constructor(protocol: SipProtocol, move: Move = () => false) {
    this.#protocol = protocol;
    this.#move = move;
  }

  /** @param message a request of the client, or a response to it */
  find(call: Call, message: SipMessage): Delivery | undefined {
    const key = keyOf(call, message);
    return this.#newer.get(key) ?? this.#older.get(key);
  }

  /** Whether a request, or a copy of it, may go to the server of its call now. If so, it counts as sent. */
  admits(call: Call, request: SipMessage): boolean {
    if (request.method === 'ACK') return true; // only a server that lives has it repeated
    const delivery = this.find(call, request) ?? this.#begin(call, request);
    if (this.givesUp(call, request, delivery)) return false;
    if (delivery.hasLost(call.server)) {
      const onStuck = (): void => {
        if (delivery.state === 'movable') delivery.state = 'stuck';
      };
      if (delivery.state === 'movable' && this.#move(call, request, onStuck)) return false;
      if (this.#protocol.host.outagesOf(call.server.elementId).isDown) return false;
    }
    delivery.onSent(call.server);
    return true;
  }

  /** For a transaction that repeats an admitted request towards UDP. It goes on after the request has moved to another server. */
  repetitionsOf(sent: Call, request: SipMessage): () => boolean {
    const delivery = this.find(sent, request);
    return () => {
      const { calls, host } = this.#protocol;
      if (delivery === undefined || !host.isActive()) return true;
      if (delivery.state === 'gave-up') return false;
      const call = calls.get(callKey(sent));
      if (call !== undefined && call.tried?.length === sent.tried?.length) return this.admits(call, request);
      return delivery.losses()?.isExhausted !== true && delivery.isHeldBy(sent.server);
    };
  }

  /** Ends a request that has lost two servers, and tells its client. @returns false if it may go on */
  givesUp(call: Call, request: SipMessage, delivery = this.find(call, request)): boolean {
    const losses = delivery?.losses();
    if (delivery === undefined || losses?.isExhausted !== true) return false;
    const { calls, refusals, sipSender } = this.#protocol;
    if (delivery.state !== 'gave-up') {
      const names = { uri: withoutSecrets(request.uri), callId: request.callId };
      refusals.giveUp(request.method, names, call.client, losses.serverNames);
    }
    delivery.state = 'gave-up';
    const known = calls.get(callKey(call));
    const isFirst = known?.state === 'open' && request.toTag === '' && request.method !== 'CANCEL';
    if (isFirst && isLiveCall(known)) sipSender.end(known, 'server-lost', gaveUpStatus, ['client']);
    else {
      sipSender.answer(request, gaveUp, 'client', 'keep');
      if (isFirst) calls.remove(callKey(call));
    }
    return true;
  }

  /** A response goes to the client. */
  onResponse(call: Call, response: SipMessage): void {
    if ((response.status ?? 0) < 200) return;
    const key = keyOf(call, response);
    if (!this.#newer.delete(key)) this.#older.delete(key);
  }

  /** Another dispatcher may have got the responses. */
  clear(): void {
    this.#newer.clear();
    this.#older.clear();
  }

  #begin(call: Call, request: SipMessage): Delivery {
    const { host } = this.#protocol;
    const nowMs = host.nowMs();
    if (nowMs - this.#newerSinceMs > retransmissionMs || this.#newer.size >= maxDeliveries) {
      this.#older = this.#newer;
      this.#newer = new Map();
      this.#newerSinceMs = nowMs;
    }
    const delivery = new Delivery(host);
    this.#newer.set(keyOf(call, request), delivery);
    return delivery;
  }
}

function keyOf(call: Call, { cseq, method, fromTag }: SipMessage): string {
  return `${cseq} ${method} ${fromTag} ${callKey(call)}`;
}

/** Without a password, parameters and headers (RFC 3261 section 19.1.1). */
function withoutSecrets(uri: string): string {
  return uri.replace(/^(\w+:[^:;?@]*)[^@]*@/, '$1@').replace(/[;?].*/, '');
}
