import type { Note } from './captured-packet.ts';
import { dataView } from './captured-packet.ts';

/** A DATA chunk (RFC 9260 section 3.3.1). */
export interface DataChunk {
  readonly sequenceNumber: number;
  readonly streamId: number;
  readonly unordered: boolean;
  /** First fragment of a message (B bit). */
  readonly beginning: boolean;
  /** Last fragment of a message (E bit). */
  readonly ending: boolean;
  readonly payloadProtocolId: number;
  readonly data: Uint8Array;
}

export interface SctpPacket {
  readonly sourcePort: number;
  readonly destinationPort: number;
  /** Chosen by the receiver. Together with the ports, it identifies one direction of an association on all its addresses. */
  readonly verificationTag: number;
  readonly dataChunks: readonly DataChunk[];
}

const commonHeaderBytes = 12;
const chunkHeaderBytes = 4;
const dataHeaderBytes = 16;
const ChunkType = { data: 0, iData: 64 } as const;
/** Chunk types of RFC 9260, 3758, 4820, 4895, 5061, 6525 and 8260. */
const chunkTypes: ReadonlySet<number> = new Set([
  ...Array.from({ length: 15 }, (_, type) => type),
  ...[0x40, 0x80, 0x81, 0x82, 0x84, 0xc0, 0xc1, 0xc2],
]);

/**
 * Whether a unicast UDP datagram is an SCTP packet (RFC 6951), which is true if known chunks fill it exactly. Multicast messages of registrars
 * can look the same.
 */
export function isSctp(data: Uint8Array): boolean {
  let offset = commonHeaderBytes;
  while (offset + chunkHeaderBytes <= data.length) {
    const type = data[offset] ?? 0;
    const length = ((data[offset + 2] ?? 0) << 8) | (data[offset + 3] ?? 0);
    const leastBytes = type === ChunkType.data ? dataHeaderBytes + 1 : chunkHeaderBytes;
    if (length < leastBytes || !chunkTypes.has(type)) return false;
    offset += length + (-length & 3);
  }
  return offset > commonHeaderBytes && offset === data.length;
}

/**
 * Reads an SCTP packet. If its header is truncated, returns undefined and adds a note. Checksums are not verified, because hosts often
 * leave them to the network card.
 */
export function readSctp(packet: Uint8Array, note: Note): SctpPacket | undefined {
  if (packet.length < commonHeaderBytes) {
    note('SCTP header truncated');
    return undefined;
  }
  const view = dataView(packet);
  const dataChunks: DataChunk[] = [];
  let offset = commonHeaderBytes;
  while (offset + chunkHeaderBytes <= packet.length) {
    const type = view.getUint8(offset);
    const length = view.getUint16(offset + 2);
    if (length < chunkHeaderBytes || offset + length > packet.length) {
      note(
        `SCTP chunk truncated: ${length} bytes announced, ${packet.length - offset} left`,
        'sctp-chunk-truncated',
      );
      break;
    }
    if (type === ChunkType.data && length > dataHeaderBytes)
      dataChunks.push(readDataChunk(packet, offset, length));
    else if (type === ChunkType.data) note('SCTP DATA chunk without data');
    else if (type === ChunkType.iData) note('SCTP I-DATA chunk (RFC 8260) skipped');
    offset += length + (-length & 3);
  }
  return {
    sourcePort: view.getUint16(0),
    destinationPort: view.getUint16(2),
    verificationTag: view.getUint32(4),
    dataChunks,
  };
}

function readDataChunk(packet: Uint8Array, offset: number, length: number): DataChunk {
  const view = dataView(packet);
  const flags = view.getUint8(offset + 1);
  return {
    sequenceNumber: view.getUint32(offset + 4),
    streamId: view.getUint16(offset + 8),
    unordered: (flags & 4) !== 0,
    beginning: (flags & 2) !== 0,
    ending: (flags & 1) !== 0,
    payloadProtocolId: view.getUint32(offset + 12),
    data: packet.subarray(offset + dataHeaderBytes, offset + length),
  };
}
