import type { Host, Timer } from '@rserpool/core';
import { addressText, transportName } from '../address.ts';
import type { Address } from '../address.ts';
import type { Call, Side } from '../call.ts';
import { headerOf, headersOf } from '../text-message.ts';
import type { TextMessage } from '../text-message.ts';
import type { SipMessage } from './sip-message.ts';
import { uriOf } from './sip-routing.ts';

/** RFC 3261 section 17: timers E and F for requests other than INVITE, G and H for refusals. */
const firstWaitMs = 500;
const longestWaitMs = 4_000;
const giveUpAfterMs = 32_000;

/**
 * Ends a call for one of its sides, in the name of the other.
 * @param own address of the dispatcher
 */
export function byeFor(call: Call, side: Side, own: Address): TextMessage {
  const { id, request, serverTag, serverUri } = call;
  const first = { headers: request };
  const client = headerOf(first, 'From');
  const server = `${headerOf(first, 'To')};tag=${serverTag}`;
  const isForClient = side === 'client';
  // Whatever is between us and the client wants to see it too (RFC 3261 section 12.2.1.1).
  const routes = headersOf(first, isForClient ? ['Record-Route'] : []);
  return {
    start: `BYE ${isForClient ? uriOf(headerOf(first, 'Contact')) : serverUri} SIP/2.0`,
    headers: [
      ['Via', `SIP/2.0/${transportName(call[side])} ${addressText(own)};branch=z9hG4bK-sara-${side}-${id}`],
      ...routes.map(([, value]) => ['Route', value] as const),
      ['From', isForClient ? server : client],
      ['To', isForClient ? client : server],
      ['Call-ID', id],
      ['CSeq', '2000000000 BYE'], // above all that the other side has sent
      ['Max-Forwards', '70'],
    ],
    body: '',
  };
}

/** Requests that a dispatcher makes itself, and refusals of what has already begun to ring. Each is sent until it is answered. */
export class OwnMessages {
  readonly #host: Host;
  readonly #timers = new Map<string, Timer>();

  constructor(host: Host) {
    this.#host = host;
  }

  /** @param transmit sends the message once */
  send(message: TextMessage, transmit: () => void): void {
    const key = keyOf(message);
    const endMs = this.#host.nowMs() + giveUpAfterMs;
    const sendAgain = (waitMs: number): void => {
      transmit();
      if (this.#host.nowMs() + waitMs > endMs) this.#timers.delete(key);
      else
        this.#timers.set(
          key,
          this.#host.setTimer(waitMs, () => sendAgain(Math.min(2 * waitMs, longestWaitMs))),
        );
    };
    sendAgain(firstWaitMs);
  }

  /**
   * @param answer a response, or an ACK
   * @returns whether one of these messages waited for it
   */
  onAnswer(answer: SipMessage): boolean {
    if (answer.status !== undefined && answer.status < 200) return false;
    const key = keyOf(answer);
    this.#timers.get(key)?.cancel();
    return this.#timers.delete(key);
  }
}

/** One for each side of a call. */
function keyOf(message: Pick<SipMessage, 'headers'>): string {
  return `${headerOf(message, 'Call-ID')} ${headerOf(message, 'To')}`;
}
