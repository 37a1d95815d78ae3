import { packetChecksum } from './crc32c.ts';
import { chunkHeaderBytes, commonHeaderBytes, paddedBytes } from './packet-layout.ts';
import type { PacketHeader } from './packet-reader.ts';

// Packets share a large buffer and its views, because a separate view for each packet would cost more than writing the packet.
const bufferBytes = 1_048_576;
let memory = new ArrayBuffer(bufferBytes);
let buffer = new Uint8Array(memory);
let bufferView = new DataView(memory);
/** Start of the free part of the buffer. */
let freeStart = 0;
/** Bytes before it that nobody needs any more. */
let releasedBytes = 0;
/** To clear less would not pay for the call. */
const leastClearedBytes = 16_384;

/**
 * Nobody reads this packet any more. Once that holds for all packets of the buffer, it is used again: V8 answers much new memory with full
 * collections. A buffer with a packet that is never released is replaced when it is full.
 */
export function releasePacket(packet: Uint8Array): void {
  if (packet.buffer !== memory) return;
  releasedBytes += packet.length;
  if (releasedBytes !== freeStart || freeStart < leastClearedBytes) return;
  buffer.fill(0, 0, freeStart);
  freeStart = releasedBytes = 0;
}

/** Writes a packet chunk by chunk. */
export class PacketWriter {
  /** Buffer of this packet and others. Unwritten bytes are zero, so padding need not be written. */
  readonly bytes: Uint8Array;
  /** Over `bytes`. */
  readonly view: DataView;
  readonly #start: number;
  #end: number;
  #limit: number;

  /** @param maxBytes of the whole packet, common header included; at least 12 */
  constructor(header: PacketHeader, maxBytes: number) {
    if (maxBytes > buffer.length - freeStart) {
      memory = new ArrayBuffer(Math.max(bufferBytes, maxBytes));
      buffer = new Uint8Array(memory);
      bufferView = new DataView(memory);
      freeStart = releasedBytes = 0;
    }
    const start = freeStart;
    freeStart += maxBytes;
    this.bytes = buffer;
    this.view = bufferView;
    this.#start = start;
    this.#end = start + commonHeaderBytes;
    this.#limit = freeStart;
    this.view.setUint16(start, header.sourcePort);
    this.view.setUint16(start + 2, header.destinationPort);
    this.view.setUint32(start + 4, header.verificationTag);
  }

  /** Room for another chunk, header and padding included. */
  get roomBytes(): number {
    return this.#limit - this.#end;
  }

  /** Where the next chunk starts in `bytes`. */
  get end(): number {
    return this.#end;
  }

  /** Whether there is no chunk yet. */
  get isEmpty(): boolean {
    return this.#end === this.#start + commonHeaderBytes;
  }

  /**
   * Starts a chunk; its value is the caller's to write, its padding is zero.
   * @param lengthBytes with the header, without padding
   * @returns where the value starts in `bytes`
   * @throws RangeError where there is no room for it, or its length does not fit 16 bits
   */
  startChunk(type: number, flags: number, lengthBytes: number): number {
    const sizeBytes = paddedBytes(lengthBytes);
    if (sizeBytes > this.roomBytes || lengthBytes > 0xffff)
      throw new RangeError(`chunk ${type}: expected at most ${this.roomBytes} bytes, got ${lengthBytes}`);
    const start = this.#end;
    this.view.setUint8(start, type);
    this.view.setUint8(start + 1, flags);
    this.view.setUint16(start + 2, lengthBytes);
    this.#end = start + sizeBytes;
    return start + chunkHeaderBytes;
  }

  /** Copies whole chunks with their padding from another packet. Throws RangeError if there is no room for them. */
  copyChunks(chunks: Uint8Array): void {
    if (chunks.length > this.roomBytes)
      throw new RangeError(`chunks: expected at most ${this.roomBytes} bytes, got ${chunks.length}`);
    this.bytes.set(chunks, this.#end);
    this.#end += chunks.length;
  }

  /** The packet with its checksum; not a copy. Nothing can be added any more. */
  finish(): Uint8Array {
    // The unused rest is free again, unless another packet has been started since.
    if (this.bytes === buffer && freeStart === this.#limit) freeStart = this.#end;
    else if (this.bytes === buffer) releasedBytes += this.#limit - this.#end;
    this.#limit = this.#end;
    this.view.setUint32(this.#start + 8, packetChecksum(this.view, this.#start, this.#end), true);
    return new Uint8Array(this.bytes.buffer, this.#start, this.#end - this.#start);
  }
}
