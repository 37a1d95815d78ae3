import type { Host } from '@rserpool/pool-engine';
import { addressText } from '../sessions/address.ts';
import type { Address } from '../sessions/address.ts';
import type { SipMessage } from '../sessions/sip/sip-message.ts';
import type { RefusalReason } from './admission-control.ts';

/** The log names one message for each reason in this time, and the others at level debug. */
const logIntervalMs = 60_000;

/** Why a message or packet went no further, other than for lack of room. */
export type DropReason =
  | 'malformed'
  | 'bad-via'
  | 'source-not-allowed'
  | 'source-limit'
  | 'no-route'
  | 'unknown-extension'
  | 'unknown-dialog'
  | 'loop'
  | 'late-copy'
  | 'stray-response'
  | 'wrong-source'
  | 'no-port'
  | 'needs-media-bypass'
  | 'no-flow'
  | 'connection-failed'
  | 'connection-limit'
  | 'send-failed'
  | 'stray-media';

/** Counts, and logs, what has gone no further. */
export class Refusals {
  /** Calls refused since the start. */
  readonly counts: Record<RefusalReason, number> = {
    'no-server': 0,
    'servers-full': 0,
    overload: 0,
    'no-port': 0,
  };
  /** Messages dropped or rejected since the start. */
  readonly dropped: Partial<Record<DropReason, number>> = {};
  readonly #loggedAtMs = new Map<DropReason, number>();
  readonly #host: Host;

  constructor(host: Host) {
    this.#host = host;
  }

  /**
   * Runs the work for one message. An exception costs only that message: a peer that could end this dispatcher would end the standby
   * in the same way.
   */
  guard(reason: DropReason, peer: Address, work: () => void): void {
    try {
      work();
    } catch (thrown) {
      this.drop(reason, peer, thrown instanceof Error ? thrown : new Error(String(thrown)));
    }
  }

  /** @param detail the message, or what was wrong */
  drop(reason: DropReason, peer: Address, detail?: SipMessage | Error): void {
    this.dropped[reason] = (this.dropped[reason] ?? 0) + 1;
    const nowMs = this.#host.nowMs();
    const isDue = nowMs - (this.#loggedAtMs.get(reason) ?? -Infinity) >= logIntervalMs;
    if (isDue) this.#loggedAtMs.set(reason, nowMs);
    else if (reason === 'stray-media') return; // too many for any log
    const more =
      detail instanceof Error
        ? { error: detail.message }
        : detail && { line: detail.start.slice(0, 200), callId: detail.callId.slice(0, 200) };
    this.#host.log(isDue ? 'info' : 'debug', 'not forwarded', { reason, peer: addressText(peer), ...more });
  }
}
