import { ChunkType } from '../chunks/chunk-type.ts';
import { chunkHeaderBytes, commonHeaderBytes } from '../packet/packet-layout.ts';
import { PacketReader } from '../packet/packet-reader.ts';
import { PacketWriter } from '../packet/packet-writer.ts';

/*
 * A note is up to four bytes from one link to another, outside any association: a probe, its answer, or a marker. It travels in a PAD chunk
 * (RFC 4820) with verification tag 0. Analysers decode that, and other stacks discard it (RFC 9260 section 8.5.1 A).
 */
const discardPort = 9;
const header = { sourcePort: discardPort, destinationPort: discardPort, verificationTag: 0 };
const packetBytes = commonHeaderBytes + chunkHeaderBytes + 4;

export function packetOfNote(note: Uint8Array): Uint8Array {
  const packet = new PacketWriter(header, packetBytes);
  packet.bytes.set(note, packet.startChunk(ChunkType.pad, 0, chunkHeaderBytes + note.length));
  return packet.finish();
}

/** Release 0.1.0 sends notes without a packet around them, and understands no others. */
export function isBareNote(datagram: Uint8Array): boolean {
  return datagram.length < commonHeaderBytes;
}

/** @returns undefined if the datagram is no note */
export function noteOf(datagram: Uint8Array): Uint8Array | undefined {
  if (isBareNote(datagram)) return datagram;
  if (datagram.length !== packetBytes || datagram[commonHeaderBytes] !== ChunkType.pad) return undefined;
  const packet = PacketReader.open(datagram);
  if (typeof packet === 'string' || packet.verificationTag !== 0 || !packet.next()) return undefined;
  return datagram.subarray(packet.start + chunkHeaderBytes, packet.end);
}
