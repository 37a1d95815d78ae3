import type { PacketLink } from '../port/packet-link.ts';
import type { ControlBlock } from './control-block.ts';

/** A window holds the data of this many round trips: one in flight, one in queues, and two while a loss is repaired. */
const roundTripsHeld = 4;

/** All windows of a link together grow by at most this many times `maxWindowBytes`, so that many peers do not multiply the memory. */
const grownWindowsOfLink = 4;
const grownBytesOfLink = new WeakMap<PacketLink, number>();

/** The size of the receive window. It doubles when the application reads so fast that the window would limit the sender. */
export class ReceiveWindow {
  readonly #block: ControlBlock;
  #grownBytes = 0;
  #readBytes = 0;
  #readingSinceMs = 0;

  constructor(block: ControlBlock) {
    this.#block = block;
  }

  get sizeBytes(): number {
    return this.#block.limits.receiveWindowBytes + this.#grownBytes;
  }

  /** The application has taken a message. */
  read(messageBytes: number): void {
    const { host, state } = this.#block;
    if (this.#readBytes === 0) this.#readingSinceMs = host.nowMs();
    this.#readBytes += messageBytes;
    if (this.#readBytes <= this.sizeBytes || state === 'closed') return;
    this.#readBytes = 0;
    if (host.nowMs() - this.#readingSinceMs < roundTripsHeld * this.#longestRoundTripMs) this.grow();
  }

  end(): void {
    const { link } = this.#block;
    if (this.#grownBytes > 0)
      grownBytesOfLink.set(link, (grownBytesOfLink.get(link) ?? 0) - this.#grownBytes);
  }

  /** Data of all paths waits for that of the slowest. */
  get #longestRoundTripMs(): number {
    return Math.max(...this.#block.paths.all.map(({ timeout }) => timeout.leastRoundTripTimeMs ?? 0));
  }

  /** Doubles the size, as far as the limits allow. */
  grow(): void {
    const { link, limits } = this.#block;
    const { maxWindowBytes = 0 } = limits;
    const takenBytes = grownBytesOfLink.get(link) ?? 0;
    const moreBytes = Math.min(
      this.sizeBytes,
      maxWindowBytes - this.sizeBytes,
      grownWindowsOfLink * maxWindowBytes - takenBytes,
    );
    if (moreBytes <= 0) return;
    this.#grownBytes += moreBytes;
    grownBytesOfLink.set(link, takenBytes + moreBytes);
  }
}
