import type { Host, Timer } from '../port/host.ts';

/**
 * A timer that can be set again and again; the last setting counts. Most alarms watch something that keeps postponing
 * them. Postponing needs no new host timer: the old one expires, notices that it is early, and waits for the rest.
 *
 * The SCTP stack has an alarm that works the same way, `packages/sctp/src/association/alarm.ts`: the two packages may
 * not import each other.
 */
export class Alarm {
  readonly #host: Host;
  #timer: Timer | undefined;
  /** When the host's timer expires; not after `#dueAtMs`. */
  #timerAtMs = 0;
  #dueAtMs = 0;
  /** undefined: not set. */
  #onExpiry: (() => void) | undefined;

  constructor(host: Host) {
    this.#host = host;
  }

  get isSet(): boolean {
    return this.#onExpiry !== undefined;
  }

  set(delayMs: number, onExpiry: () => void): void {
    const nowMs = this.#host.nowMs();
    this.#dueAtMs = nowMs + delayMs;
    this.#onExpiry = onExpiry;
    if (this.#timer !== undefined && this.#timerAtMs <= this.#dueAtMs) return;
    this.#timer?.cancel();
    this.#arm(nowMs);
  }

  cancel(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#onExpiry = undefined;
  }

  #arm(nowMs: number): void {
    this.#timerAtMs = this.#dueAtMs;
    this.#timer = this.#host.setTimer(this.#dueAtMs - nowMs, () => this.#look());
  }

  #look(): void {
    const nowMs = this.#host.nowMs();
    // The host promises not to be early; a clock that rounds must not make us wait for the last digit.
    if (this.#timerAtMs < this.#dueAtMs && nowMs < this.#dueAtMs) {
      this.#arm(nowMs);
      return;
    }
    const onExpiry = this.#onExpiry;
    this.#timer = undefined;
    this.#onExpiry = undefined;
    onExpiry?.();
  }
}

/** A duration that is varied at random by plus or minus `fraction`. */
export function jittered(host: Host, durationMs: number, fraction: number): number {
  return durationMs * (1 + fraction * (host.randomUint32() / 0x8000_0000 - 1));
}
