import { transportErrorOf } from '../transport-error-of.ts';
import { CLibrary, systemError } from './c-library.ts';
import { MessageCalls } from './message-calls.ts';
import { AddressFamily, encodeSocketAddress } from './socket-address.ts';
import type { SocketAddress } from './socket-address.ts';

const rawCloseOnExec = 3 | 0x80000;
const tcpProtocol = 6;
const headerBytes = 20;
const synAndAck = 0x12;
const noControl = { level: tcpProtocol, type: 0, data: new Uint8Array() }; // the kernel skips it, unlike one of IP

/** Sends TCP segments that belong to no socket of this machine. Needs Linux, koffi and CAP_NET_RAW. */
export class RawTcpSender {
  readonly #library: CLibrary;
  readonly #calls: MessageCalls;

  private constructor(library: CLibrary) {
    this.#library = library;
    this.#calls = new MessageCalls(library, headerBytes);
  }

  /** @throws TransportError unavailable without Linux or koffi, permission-denied without CAP_NET_RAW */
  static async open(): Promise<RawTcpSender> {
    const library = await CLibrary.open();
    const socket = library.socket(AddressFamily.ipv4, rawCloseOnExec, tcpProtocol);
    if (socket < 0) throw transportErrorOf('raw socket for TCP', systemError('socket', socket));
    library.close(socket);
    return new RawTcpSender(library);
  }

  /**
   * Sends a SYN-ACK whose sequence numbers are 0. No socket stays open, since it would get a copy of every segment that arrives.
   * @throws Error if this machine does not have the address `from`, or cannot send to `to`
   */
  sendSynAck(from: SocketAddress, to: SocketAddress): void {
    const source = encodeSocketAddress({ address: from.address, port: 0 });
    const destination = encodeSocketAddress({ address: to.address, port: 0 });
    if (source === undefined || destination === undefined)
      throw new Error(`expected IP addresses without a zone, got ${from.address} and ${to.address}`);
    const family = from.address.includes(':') ? AddressFamily.ipv6 : AddressFamily.ipv4;
    const segment = Buffer.alloc(headerBytes);
    segment.writeUInt16BE(from.port, 0);
    segment.writeUInt16BE(to.port, 2);
    segment.set([(headerBytes / 4) << 4, synAndAck, 0xff, 0xff], 12);
    segment.writeUInt16BE(checksumOf(Buffer.concat([ipBytes(source), ipBytes(destination), segment])), 16);
    const socket = checked('socket', this.#library.socket(family, rawCloseOnExec, tcpProtocol));
    try {
      checked('bind', this.#library.bind(socket, source));
      checked('sendmsg', this.#calls.send(socket, segment, noControl, 0, destination));
    } finally {
      this.#library.close(socket);
    }
  }
}

function checked(syscall: string, result: number): number {
  if (result < 0) throw systemError(syscall, result);
  return result;
}

/** The IP address in a struct sockaddr_in, which has 16 bytes, or sockaddr_in6. */
function ipBytes(socketAddress: Uint8Array): Uint8Array {
  return socketAddress.length === 16 ? socketAddress.subarray(4, 8) : socketAddress.subarray(8, 24);
}

/** RFC 1071. The protocol and the segment's length belong to the sum, like both addresses (RFC 9293 section 3.1). */
function checksumOf(addressesAndSegment: Buffer): number {
  let sum = tcpProtocol + headerBytes;
  for (let at = 0; at < addressesAndSegment.length; at += 2) sum += addressesAndSegment.readUInt16BE(at);
  return 0xffff - (sum % 0xffff);
}
