import { virtualHeaderBytes } from '@rserpool/transport';
import type { Address } from '../../sessions/address.ts';

/** Where IPv4 begins in what a FrameSocket carries. */
const packetAt = virtualHeaderBytes + 14;
export const tcpProtocol = 6;
export const udpProtocol = 17;
export const tcpFlag = { fin: 1, syn: 2, rst: 4, ack: 16 } as const;

const ipHeaderBytes = 20;
const udpHeaderBytes = 8;
const moreFragments = 0x2000;
/** Of a datagram in one packet. That fits through tunnels too. */
const fragmentBytes = 1_200;
/** Datagrams of which a part has been seen. */
const maxUnfinished = 64;

export function hostNumber(host: string): number {
  return host.split('.').reduce((sum, byte) => 256 * sum + Number(byte), 0);
}

/** The parts of the IPv4 packet in a frame. */
export function packetIn(frame: Uint8Array): {
  readonly header: Buffer;
  readonly from: string;
  readonly to: string;
  readonly payload: Buffer;
} {
  const packet = Buffer.from(frame.buffer, frame.byteOffset, frame.length).subarray(packetAt);
  const header = packet.subarray(0, ((packet[0] ?? 0) & 0xf) * 4);
  return {
    header,
    from: packet.subarray(12, 16).join('.'),
    to: packet.subarray(16, 20).join('.'),
    payload: packet.subarray(header.length),
  };
}

/** An ACK of TCP with the sequence number 0. */
export function senselessSegment(from: Address, to: Address): Uint8Array {
  const segment = Buffer.alloc(20);
  segment.set([5 << 4, tcpFlag.ack], 12);
  return ipPacket(tcpProtocol, from, to, completed(segment, 16, tcpProtocol, from, to), 0, 0);
}

/** The frames of a UDP datagram, without their hardware addresses. @param id tells its fragments from those of others */
export function udpFrames(data: Uint8Array, from: Address, to: Address, id: number): readonly Uint8Array[] {
  const datagram = Buffer.concat([Buffer.alloc(udpHeaderBytes), data]);
  datagram.writeUInt16BE(datagram.length, 4);
  completed(datagram, 6, udpProtocol, from, to);
  const link = Buffer.alloc(packetAt);
  link.writeUInt16BE(0x0800, packetAt - 2);
  const frames: Uint8Array[] = [];
  for (let at = 0; at < datagram.length; at += fragmentBytes) {
    const place = (at / 8) | (at + fragmentBytes < datagram.length ? moreFragments : 0);
    frames.push(
      Buffer.concat([
        link,
        ipPacket(udpProtocol, from, to, datagram.subarray(at, at + fragmentBytes), id, place),
      ]),
    );
  }
  return frames;
}

/** Joins the fragments that this machine sends, which leave in their order. */
export class SentDatagrams {
  readonly #unfinished = new Map<string, Buffer>();

  /** @returns the UDP datagram that a frame completes */
  take(frame: Uint8Array): { readonly to: Address; readonly data: Buffer } | undefined {
    const { header, to, payload } = packetIn(frame);
    const key = `${to} ${header.readUInt16BE(4)}`;
    const place = header.readUInt16BE(6);
    const before = this.#unfinished.get(key) ?? Buffer.alloc(0);
    this.#unfinished.delete(key);
    if (8 * (place & 0x1fff) !== before.length) return undefined;
    const datagram = Buffer.concat([before, payload]);
    if ((place & moreFragments) === 0)
      return { to: { host: to, port: datagram.readUInt16BE(2) }, data: datagram.subarray(udpHeaderBytes) };
    if (this.#unfinished.size >= maxUnfinished) this.#unfinished.clear();
    this.#unfinished.set(key, datagram);
    return undefined;
  }
}

function ipPacket(
  protocol: number,
  from: Address,
  to: Address,
  payload: Buffer,
  id: number,
  place: number,
): Buffer {
  const header = Buffer.alloc(ipHeaderBytes);
  header[0] = 0x45;
  header.writeUInt16BE(ipHeaderBytes + payload.length, 2);
  header.writeUInt16BE(id & 0xffff, 4);
  header.writeUInt16BE(place, 6);
  header.set([64, protocol], 8);
  header.writeUInt32BE(hostNumber(from.host), 12);
  header.writeUInt32BE(hostNumber(to.host), 16);
  header.writeUInt16BE(checksumOf(header, 0), 10);
  return Buffer.concat([header, payload]);
}

/** Writes the ports and the checksum, to which both addresses, the protocol and the length belong. */
function completed(
  segment: Buffer,
  checksumAt: number,
  protocol: number,
  from: Address,
  to: Address,
): Buffer {
  segment.writeUInt16BE(from.port, 0);
  segment.writeUInt16BE(to.port, 2);
  segment.writeUInt16BE(
    checksumOf(segment, hostNumber(from.host) + hostNumber(to.host) + protocol + segment.length),
    checksumAt,
  );
  return segment;
}

/** RFC 1071. */
function checksumOf(bytes: Buffer, first: number): number {
  const sum = bytes.reduce((total, byte, at) => total + (at % 2 === 0 ? 256 * byte : byte), first);
  return 0xffff - (sum % 0xffff);
}
