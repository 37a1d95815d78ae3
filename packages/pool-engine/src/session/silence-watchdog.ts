import type { Host, Timer } from '../port/host.ts';

/** With more than this unacknowledged, a line is busy. Less is ordinary talk, whose acknowledgements say nothing about the peer's application. */
export const bulkBytes = 16_384;

/** Detects that nothing was heard for some time. It needs only one timer, because hearing something just records the time. */
export class SilenceWatchdog {
  readonly #host: Host;
  readonly #timeoutMs: number;
  readonly #onSilence: () => void;
  #timer: Timer | undefined;
  #heardAtMs = 0;
  /** The first bulk of messages since something was heard. */
  #bulk: 'none' | 'leaving' | 'arrived' = 'none';

  /** @param timeoutMs Infinity: never call `onSilence` */
  constructor(host: Host, timeoutMs: number, onSilence: () => void) {
    this.#host = host;
    this.#timeoutMs = timeoutMs;
    this.#onSilence = onSilence;
  }

  /** Starts to watch, unless it already does. */
  start(): void {
    if (this.#timer !== undefined || this.#timeoutMs === Infinity) return;
    this.heard();
    this.#arm(this.#timeoutMs);
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  heard(): void {
    this.#heardAtMs = this.#host.nowMs();
    this.#bulk = 'none';
  }

  /**
   * The peer has got more of what was sent. It cannot answer what is still leaving. That excuses it only once, or a peer that takes
   * messages and never answers would go unnoticed as long as it gets some.
   * @param isBulkLeft much more is on its way
   */
  taken(isBulkLeft: boolean): void {
    if (isBulkLeft && this.#bulk !== 'arrived') {
      this.#heardAtMs = this.#host.nowMs();
      this.#bulk = 'leaving';
    } else if (this.#bulk === 'leaving') this.#bulk = 'arrived';
  }

  #arm(delayMs: number): void {
    this.#timer = this.#host.setTimer(delayMs, () => {
      this.#timer = undefined;
      const leftMs = this.#heardAtMs + this.#timeoutMs - this.#host.nowMs();
      if (leftMs > 0) this.#arm(leftMs);
      else this.#onSilence();
    });
  }
}
