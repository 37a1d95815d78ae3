import { clearTimeout, setTimeout } from '@rserpool/runtime';

/** Any network carries this much within the time for a close. */
const shortMessageBytes = 16_384;

/** Limits the time that an association may take to open, or to close without progress. */
export class PhaseTimeout {
  readonly #onTimeout: (text: string) => void;
  #timer: NodeJS.Timeout | undefined;

  constructor(onTimeout: (text: string) => void) {
    this.#onTimeout = onTimeout;
  }

  /** @param text says what has not happened in time */
  start(limitMs: number, text: string): void {
    this.stop();
    this.#timer = setTimeout(() => this.#onTimeout(`${text} within ${limitMs} ms`), limitMs);
  }

  /** Restarts the time. A part of a short message does not count, or a rejected peer could keep its connection by repeating one ACK. */
  peerReceived(what: 'message' | 'part', unacknowledgedBytes: number): void {
    if (what === 'message' || unacknowledgedBytes > shortMessageBytes) this.#timer?.refresh();
  }

  stop(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }
}
