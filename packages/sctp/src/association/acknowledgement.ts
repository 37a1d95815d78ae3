import { sackSizeBytes, writeSack } from '../chunks/sack.ts';
import { commonHeaderBytes } from '../packet/packet-layout.ts';
import type { PacketWriter } from '../packet/packet-writer.ts';
import { Alarm } from './alarm.ts';
import type { ControlBlock } from './control-block.ts';
import type { Path } from './path.ts';
import type { ReceivedTsns } from './received-tsns.ts';

/** Duplicates that one SACK chunk reports. More would not help the peer. */
const maxDuplicates = 32;

/** The longest SACK.Delay that can be set (RFC 9260 section 6.2). */
const maxDelayMs = 500;

/**
 * The most packets that one SACK chunk answers, if they arrive in the same turn of events. RFC 9260 recommends two, but those SACK chunks would
 * leave together anyway, and cost a third of the CPU time.
 */
export const maxBatchPackets = 32;
/** Batches begin after this many packets without a loss. With a small window, the sender needs every SACK chunk, in case one is lost. */
const packetsBeforeBatches = 256;

/** When and what to acknowledge (RFC 9260 section 6.2). */
export class Acknowledgement {
  readonly #block: ControlBlock;
  readonly #received: ReceivedTsns;
  readonly #windowBytes: () => number;
  readonly #alarm: Alarm;
  #duplicates: number[] = [];
  /** Packets with DATA since the last SACK chunk. */
  #packetCount = 0;
  #packetsInOrder = 0;
  /** The SACK chunk goes at the end of this turn. */
  #isBatching = false;
  #advertisedBytes: number;
  /** The sender needs an acknowledgement at once: for the first DATA of the association (section 5.1), and for DATA that asks for it. */
  #isUrgent = true;
  /** The path of the last DATA, on which the SACK chunk returns (section 6.4). */
  #path: Path | undefined;

  constructor(block: ControlBlock, received: ReceivedTsns, windowBytes: () => number) {
    this.#block = block;
    this.#received = received;
    this.#windowBytes = windowBytes;
    this.#advertisedBytes = windowBytes();
    this.#alarm = new Alarm(block.host, () => this.#onAlarm());
  }

  /** Something has been received that is not acknowledged. */
  get isPending(): boolean {
    return this.#packetCount > 0;
  }

  duplicate(tsn: number): void {
    if (this.#duplicates.length < maxDuplicates) this.#duplicates.push(tsn);
  }

  get hasDuplicates(): boolean {
    return this.#duplicates.length > 0;
  }

  /** The peer may send more than the last SACK chunk allowed. */
  get windowIsNews(): boolean {
    return this.#windowBytes() > this.#advertisedBytes;
  }

  /**
   * A packet with DATA has been processed; `settle` follows, when the answer may have taken the acknowledgement along.
   * @param isUrgent it asks for an immediate acknowledgement, or reports something that the sender must know at once
   */
  packetArrived(path: Path, isUrgent: boolean): void {
    this.#path = path;
    this.#packetCount += 1;
    this.#packetsInOrder = this.#received.hasGaps || this.hasDuplicates ? 0 : this.#packetsInOrder + 1;
    this.#isUrgent ||= isUrgent;
  }

  /** Sends an acknowledgement if one is due, and starts the timer for a delayed one. */
  settle(): void {
    if (!this.isPending) return;
    const isDue = this.#isUrgent || this.#packetCount >= 2;
    if (isDue && this.#mayBatch) {
      if (!this.#isBatching) this.#alarm.set(0);
      this.#isBatching = true;
    } else if (isDue || this.#received.hasGaps || this.hasDuplicates) this.sendNow();
    else if (!this.#alarm.isSet) this.#alarm.set(Math.min(this.#block.parameters.sackDelayMs, maxDelayMs));
  }

  /** An application that answers from a promise has done so since the batch ended, and its DATA can take the SACK chunk along. */
  #onAlarm(): void {
    if (this.#isBatching && this.#path === this.#block.paths.forData) this.#block.events.flushIfDue();
    if (this.isPending) this.sendNow();
  }

  get #mayBatch(): boolean {
    const isSteady = this.#block.hasBatchedSacks && this.#packetsInOrder > packetsBeforeBatches;
    return isSteady && this.#packetCount < maxBatchPackets;
  }

  /** The application has read messages. The peer gets a new window once that has freed a quarter of it (section 6.2). */
  windowOpened(): void {
    const gainBytes = this.#windowBytes() - this.#advertisedBytes;
    if (gainBytes >= this.#block.limits.receiveWindowBytes / 4) this.sendNow();
  }

  /** In its own packet. */
  sendNow(): void {
    const { paths } = this.#block;
    if (paths.forData.state === 'unconfirmed') return; // nothing may go there yet (RFC 5061 section 5.3, F1)
    const path = this.#block.answerPath(this.#path ?? paths.primary);
    const write = (packet: PacketWriter): void => this.write(packet);
    if (this.#block.hasAnswers) this.#block.answer(path, this.#sizeBytes(path), write);
    else this.#block.sendChunk(path, write);
  }

  /** Size of a SACK chunk with everything that it has to report, up to a full packet: the peer would treat omitted gap blocks as revoked. */
  #sizeBytes({ safePacketBytes }: Path): number {
    const sizeBytes = sackSizeBytes(this.#received.rangeCount, this.#duplicates.length);
    return Math.min(sizeBytes, safePacketBytes - commonHeaderBytes);
  }

  /** Adds a SACK chunk to a packet if there is room. @param reservedBytes for a chunk that follows in any case */
  write(packet: PacketWriter, reservedBytes = 0): void {
    const duplicates = this.#duplicates;
    const blockBytes = sackSizeBytes(1, 0) - sackSizeBytes(0, 0);
    const maxBlocks = Math.floor(
      (packet.roomBytes - reservedBytes - sackSizeBytes(0, duplicates.length)) / blockBytes,
    );
    this.#advertisedBytes = this.#windowBytes();
    writeSack(packet, {
      cumulativeTsn: this.#received.cumulativeTsn,
      advertisedWindowBytes: this.#advertisedBytes,
      gaps: this.#received.hasGaps ? this.#received.gaps(maxBlocks) : [],
      duplicates,
    });
    this.#duplicates = [];
    this.#packetCount = 0;
    this.#isUrgent = false;
    this.#isBatching = false;
    this.#alarm.clear();
  }

  end(): void {
    this.#alarm.end();
  }
}
