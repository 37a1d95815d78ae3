import type { Host } from '@rserpool/core';
import type { SipMessage } from '../sessions/sip/sip-message.ts';
import { headerOf } from '../sessions/text-message.ts';
import type { RefusalReason } from './admission-control.ts';

/** How long a client sends a request again whose answer is lost (RFC 3261 section 17.1.1.2, timer B). */
const retransmissionMs = 32_000;
/** Refusals that are remembered. Above, the oldest are decided anew if they come again. */
const maxRefusals = 100_000;

/**
 * Calls that were refused a moment ago. A client that hears nothing sends its request up to seven times, so if each were decided anew, nearly everybody would
 * get in.
 */
export class Refusals {
  /** Calls refused since the start. */
  readonly counts: Record<RefusalReason, number> = {
    'no-server': 0,
    'servers-full': 0,
    overload: 0,
    'no-port': 0,
  };
  readonly #host: Host;
  /** When they were refused, the oldest first. */
  readonly #times = new Map<string, number>();

  constructor(host: Host) {
    this.#host = host;
  }

  add(request: SipMessage, reason: RefusalReason): void {
    this.counts[reason]++;
    const nowMs = this.#host.nowMs();
    this.#times.set(keyOf(request), nowMs);
    for (const [key, atMs] of this.#times) {
      if (nowMs - atMs < retransmissionMs && this.#times.size <= maxRefusals) break;
      this.#times.delete(key);
    }
  }

  /** Whether this request was refused. A client that tries again later sends another one. */
  has(request: SipMessage): boolean {
    return this.#host.nowMs() - (this.#times.get(keyOf(request)) ?? -Infinity) < retransmissionMs;
  }
}

function keyOf(request: SipMessage): string {
  return `${headerOf(request, 'Call-ID')} ${headerOf(request, 'CSeq')}`;
}
