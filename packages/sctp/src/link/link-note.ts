import { ChunkType } from '../chunks/chunk-type.ts';
import { chunkHeaderBytes, commonHeaderBytes } from '../packet/packet-layout.ts';
import { PacketReader } from '../packet/packet-reader.ts';
import { PacketWriter } from '../packet/packet-writer.ts';

/*
 * A note is up to four bytes from one link to another, outside any association, such as a probe or its answer. It travels in a PAD chunk
 * (RFC 4820) with verification tag 0. Analysers decode that, and other stacks discard it (RFC 9260 section 8.5.1 A).
 */
const discardPort = 9;
const lifelineMark = 1;
const header = { sourcePort: discardPort, destinationPort: discardPort, verificationTag: 0 };
const packetBytes = commonHeaderBytes + chunkHeaderBytes + 4;

export function packetOfNote(note: Uint8Array): Uint8Array {
  const packet = new PacketWriter(header, packetBytes);
  packet.bytes.set(note, packet.startChunk(ChunkType.pad, 0, chunkHeaderBytes + note.length));
  return packet.finish();
}

/** @returns undefined if the datagram is no note */
export function noteOf(datagram: Uint8Array): Uint8Array | undefined {
  if (datagram.length !== packetBytes || datagram[commonHeaderBytes] !== ChunkType.pad) return undefined;
  const packet = PacketReader.open(datagram);
  if (typeof packet === 'string' || packet.verificationTag !== 0 || !packet.next()) return undefined;
  return datagram.subarray(packet.start + chunkHeaderBytes, packet.end);
}

/** @param port the TCP port of an offer; 0 asks for one */
export function lifelineNote(port: number): Uint8Array {
  return packetOfNote(Uint8Array.of(lifelineMark, port >> 8, port & 0xff));
}

/** @returns undefined for other notes */
export function lifelinePortOf(note: Uint8Array | undefined): number | undefined {
  return note?.length === 3 && note[0] === lifelineMark ? ((note[1] ?? 0) << 8) | (note[2] ?? 0) : undefined;
}

export function readUint16(bytes: Uint8Array, offset: number): number {
  return ((bytes[offset] ?? 0) << 8) | (bytes[offset + 1] ?? 0);
}

export function uint16s(...values: number[]): Uint8Array {
  const bytes = new Uint8Array(2 * values.length);
  for (const [index, value] of values.entries()) bytes.set([value >> 8, value & 0xff], 2 * index);
  return bytes;
}
