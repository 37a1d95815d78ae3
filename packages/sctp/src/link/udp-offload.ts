import type { Socket } from 'node:dgram';
import { performance } from '@rserpool/runtime';
import { firstPacketBytes, viewOf } from '../packet/crc32c.ts';
import { hasSocketOptions, setSocketOption } from './socket-options.ts';

/** A socket is busy if this many packets pass within this time. Below that, offload saves little, and a capture should show single packets. */
const busyPackets = 2_048;
const busyMs = 500;

/** Decides when a socket lets Linux split what it sends (GSO) and join what it receives (GRO): one system call for up to 64 packets. */
export class UdpOffload {
  readonly #socket: Socket;
  #isAllowed = process.env['RSERPOOL_UDP_OFFLOAD'] !== '0';
  #packets = 0;
  #countedSinceMs = performance.now();
  #busyUntilMs = 0;
  #joinsReceived = false;

  constructor(socket: Socket) {
    this.#socket = socket;
  }

  get splitsSent(): boolean {
    return this.#joinsReceived && this.#isAllowed && performance.now() < this.#busyUntilMs;
  }

  /** Packets were sent or received. */
  count(packets: number): void {
    this.#packets += packets;
    if (this.#packets < busyPackets || !this.#isAllowed) return;
    const nowMs = performance.now();
    if (nowMs - this.#countedSinceMs < busyMs && hasSocketOptions()) {
      this.#busyUntilMs = nowMs + busyMs;
      this.#joinsReceived ||= setSocketOption(this.#socket, 'UDP_GRO', 1); // a kernel that has it has UDP_SEGMENT too
    }
    this.#packets = 0;
    this.#countedSinceMs = nowMs;
  }

  /** The kernel has refused a batch, as it does for some devices and for IPsec. */
  giveUp(): void {
    this.#isAllowed = false;
  }

  /** The size of all packets of a datagram but the last. The kernel tells it in a control message that Node drops, so the checksum must show it. */
  segmentBytesOf(datagram: Uint8Array): number {
    return this.#joinsReceived ? firstPacketBytes(viewOf(datagram)) : datagram.length;
  }
}
