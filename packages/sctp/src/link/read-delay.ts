import { performance } from '@rserpool/runtime';

/** Size of a marker: the time when it was sent, in units of 10 ms. */
export const markerBytes = 2;
const markerUnitMs = 10;

/** How many packets pass between two looks at the clock, and the shortest time between two markers. */
const packetsBetween = 64;
const markerIntervalMs = 100;

/** Peers repeat an INIT after half a second. */
const longDelayMs = 200;

/**
 * Measures how long packets wait in a socket's buffer before this process reads them. The system does not report this, so the socket sends packets to
 * itself. A buffer holds some 10,000 packets, and a busy process may take so long to read them that their senders give up.
 */
export class ReadDelay {
  readonly #send: (marker: Uint8Array) => void;
  #packets = 0;
  #sentAtMs = -Infinity;
  /** When the first marker was sent that has not returned yet. */
  #missingSinceMs: number | undefined;
  /** The delay of the last marker. Undefined until one has returned. */
  #delayMs: number | undefined;

  /** @param send to the socket's own address and port */
  constructor(send: (marker: Uint8Array) => void) {
    this.#send = send;
  }

  /** The socket has read another packet. */
  onPacket(): void {
    this.#packets += 1;
    if (this.#packets % packetsBetween === 0) this.#measure(performance.now());
  }

  /** The socket has read a marker that it sent itself. */
  onMarker(marker: Uint8Array): void {
    const sent = ((marker[0] ?? 0) << 8) | (marker[1] ?? 0);
    this.#delayMs = ((unitsOf(performance.now()) - sent) & 0xffff) * markerUnitMs;
    this.#missingSinceMs = undefined;
  }

  /** Whether packets wait for so long that their senders may have given up. */
  get isLong(): boolean {
    if (this.#delayMs === undefined) return false;
    const nowMs = performance.now();
    const isLong = Math.max(this.#delayMs, nowMs - (this.#missingSinceMs ?? nowMs)) > longDelayMs;
    if (isLong) this.#measure(nowMs); // otherwise the delay would stay high after the last packet
    return isLong;
  }

  #measure(nowMs: number): void {
    if (nowMs - this.#sentAtMs < markerIntervalMs) return;
    this.#sentAtMs = nowMs;
    this.#missingSinceMs ??= nowMs;
    const units = unitsOf(nowMs);
    this.#send(Uint8Array.of((units >> 8) & 0xff, units & 0xff));
  }
}

function unitsOf(nowMs: number): number {
  return Math.floor(nowMs / markerUnitMs) & 0xffff;
}
