/** C of RFC 9438 section 5.1, in packets per cubed second. */
const scale = 0.4;

/**
 * The window that CUBIC aims at after a loss (RFC 9438 section 4.2). It returns to the window of that loss, stays near it for a while, and then
 * rises ever faster. It depends on time, so a long path recovers as soon as a short one.
 */
export class CubicCurve {
  readonly #plateauBytes: number;
  readonly #packetBytes: number;
  /** t - K: negative before the plateau. */
  #seconds: number;

  constructor(plateauBytes: number, reducedBytes: number, packetBytes: number) {
    this.#plateauBytes = plateauBytes;
    this.#packetBytes = packetBytes;
    this.#seconds = Math.cbrt((reducedBytes - plateauBytes) / packetBytes / scale);
  }

  /** @param busyMs time in which the window was in full use; other time does not count (section 5.8). @returns the target in bytes */
  advance(busyMs: number): number {
    this.#seconds += busyMs / 1_000;
    return Math.round(this.#plateauBytes + scale * this.#seconds ** 3 * this.#packetBytes);
  }
}
