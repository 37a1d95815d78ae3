interface Transmission {
  readonly transmissions: number;
  readonly packetNumber: number;
  readonly mayBeGivenUp: boolean;
}

const missThreshold = 3;

/** The packets with DATA to one address: a second implementation of split fast retransmit, for the checkers. */
export class SentOnPath {
  packets = 0;
  /** The latest packet that has certainly arrived, and the latest that its sender must know to have. */
  #arrivedPacket = 0;
  #knownPacket = 0;
  /** Losses up to this packet may belong to a Fast Recovery that has begun already. */
  #recoveryPacket = 0;

  acknowledged({ transmissions, packetNumber, mayBeGivenUp }: Transmission): void {
    if (transmissions > 1) return;
    this.#arrivedPacket = Math.max(this.#arrivedPacket, packetNumber);
    if (!mayBeGivenUp) this.#knownPacket = Math.max(this.#knownPacket, packetNumber);
  }

  isLate({ transmissions, packetNumber }: Transmission): boolean {
    return transmissions === 1 && packetNumber < this.#arrivedPacket;
  }

  isOvertaken({ packetNumber }: Transmission): boolean {
    return this.#arrivedPacket >= packetNumber + missThreshold;
  }

  /** Whether the chunk is the first loss since the last Fast Recovery. */
  isNewLoss({ packetNumber }: Transmission): boolean {
    return this.#knownPacket >= packetNumber + missThreshold && packetNumber > this.#recoveryPacket;
  }

  mayRecover(): void {
    this.#recoveryPacket = this.packets;
  }
}
