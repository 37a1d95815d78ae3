import type { Socket } from 'node:dgram';
import { setImmediate } from '@rserpool/runtime';
import { releasePacket } from '../packet/packet-writer.ts';
import type { Fragmentation, PathAddress } from '../port/packet-link.ts';
import { leastMtuBytes } from './packet-size.ts';
import { processWide } from './process-wide.ts';
import { setSocketOption } from './socket-options.ts';
import type { UdpOffload } from './udp-offload.ts';

/** What Linux takes in one call. Fewer than the least would not pay for setting their size. */
const maxBatchPackets = 64;
const maxBatchBytes = 65_000;
const leastBatchPackets = 3;

/** Packets that may wait for a full socket. More are lost, as in a router. */
const maxWaitingPackets = 16_384;

/** IP_PMTUDISC_DONT, WANT and PROBE; IPv6 has the same numbers. */
const discoveryModes = { allow: 0, usual: 1, forbid: 3 } as const;
const refusalsOfBatch: readonly unknown[] = ['EIO', 'EINVAL', 'EMSGSIZE'];

interface Departure extends PathAddress {
  readonly packet: Uint8Array;
  readonly fragmentation: Fragmentation | undefined;
}

/**
 * The packets of all sockets leave together, after this turn of the event loop has read what arrived. Otherwise each packet would wake its receiver,
 * which then competes with us for the processor.
 */
let due: UdpSender[] = [];

/** But with offload a turn can hold a whole window. Sender and receiver would then take turns, instead of working at the same time. */
const mostPacketsOfTurn = 128;
let packetsOfTurn = 0;

/** Sends what waits if this turn has handled many packets. @param packets of the datagram that was just read */
export function flushIfLong(packets: number): void {
  packetsOfTurn += packets;
  if (packetsOfTurn >= mostPacketsOfTurn) flushAll();
}

let isFlushComing = false;

/** Runs work that comes at the end of a turn itself. Its packets leave right after it, which saves a round of the event loop. */
export function flushAfter(work: () => void): void {
  isFlushComing = true;
  try {
    work();
  } finally {
    isFlushComing = false;
    flushAll();
  }
}

function flushAll(): void {
  if (due.length === 0) return;
  const senders = due;
  due = [];
  packetsOfTurn = 0;
  for (const sender of senders) sender.flush();
}

/** What still has to leave if the process ends now: the ABORT of a process that fails. */
const atExit = processWide('flushes', () => {
  const flushes = new Set<() => void>();
  process.on('exit', () => flushes.forEach((flush) => flush()));
  return flushes;
});

/** Sends the packets of a socket, in batches where it can. */
export class UdpSender {
  readonly #socket: Socket;
  readonly #offload: UdpOffload;
  readonly #onError: (error: Error) => void;
  #departures: Departure[] = [];
  /** The kernel splits every larger datagram into packets of this size. 0: none. */
  #segmentBytes = 0;
  #waitsForSocket = false;

  constructor(socket: Socket, offload: UdpOffload, onError: (error: Error) => void) {
    this.#socket = socket;
    this.#offload = offload;
    this.#onError = onError;
    atExit.add(flushAll);
  }

  send(packet: Uint8Array, { address, udpPort }: PathAddress, fragmentation?: Fragmentation): void {
    if (this.#waitsForSocket && this.#departures.length >= maxWaitingPackets) return;
    packetsOfTurn += 1;
    const isFirst = this.#departures.push({ packet, address, udpPort, fragmentation }) === 1;
    if (isFirst && due.push(this) === 1 && !isFlushComing) setImmediate(flushAll);
  }

  flush(): void {
    const leaving = this.#departures;
    if (leaving.length === 0) return;
    this.#departures = [];
    this.#waitsForSocket = false;
    const maySplit = leaving.length >= leastBatchPackets && this.#offload.splitsSent;
    let at = 0;
    for (let first = leaving[0]; first !== undefined; first = leaving[at]) {
      const count = maySplit ? batchLength(leaving, at, first) : 1;
      if (!this.#prepare(first, count)) {
        this.#departures = leaving.slice(at);
        this.#waitsForSocket = true;
        break;
      }
      if (count === 1) this.#sendOne(first);
      else this.#sendBatch(first, joined(leaving.slice(at, at + count)));
      at += count;
    }
    this.#offload.count(at);
  }

  /** Sends what it can before the socket closes. */
  end(): void {
    this.flush();
    this.#departures = [];
  }

  /** @returns false if options must change while Node still holds datagrams for a full socket: they would apply to those */
  #prepare({ packet, fragmentation }: Departure, count: number): boolean {
    const isUsual = fragmentation === undefined;
    const keptBytes =
      isUsual && packet.length <= this.#segmentBytes && this.#offload.splitsSent ? this.#segmentBytes : 0;
    const segmentBytes = count > 1 ? packet.length : keptBytes;
    if (isUsual && segmentBytes === this.#segmentBytes) return true;
    if (hasQueuedDatagrams(this.#socket)) return false;
    setSocketOption(this.#socket, 'UDP_SEGMENT', segmentBytes);
    this.#segmentBytes = segmentBytes;
    return true;
  }

  #sendBatch({ address, udpPort }: Departure, pieces: Uint8Array[]): void {
    this.#socket.send(pieces, udpPort, address, (error) => {
      for (const piece of pieces) releasePacket(piece);
      this.#onSent(error, true);
    });
  }

  #sendOne({ packet, address, udpPort, fragmentation }: Departure): void {
    if (fragmentation !== undefined) this.#setFragmentation(address, fragmentation);
    const isOffloaded = this.#segmentBytes > 0;
    this.#socket.send(packet, udpPort, address, (error) => {
      releasePacket(packet);
      this.#onSent(error, isOffloaded);
    });
    if (fragmentation !== undefined) this.#setFragmentation(address, 'usual');
  }

  #setFragmentation(address: string, mode: keyof typeof discoveryModes): void {
    const isIpv6 = address.includes(':');
    setSocketOption(this.#socket, isIpv6 ? 'IPV6_MTU_DISCOVER' : 'IP_MTU_DISCOVER', discoveryModes[mode]);
    if (isIpv6) setSocketOption(this.#socket, 'IPV6_MTU', mode === 'allow' ? leastMtuBytes : 0); // its routers do not fragment
  }

  #onSent(error: Error | null, isOffloaded: boolean): void {
    if (isOffloaded && error !== null && 'code' in error && refusalsOfBatch.includes(error.code))
      this.#offload.giveUp();
    if (error !== null) this.#onError(error);
    if (this.#waitsForSocket && this.#departures.length > 0 && !hasQueuedDatagrams(this.#socket))
      this.flush();
  }
}

/** Deno's sockets lack `getSendQueueCount`. We set no socket options on Deno, so no packet has to wait for that queue. */
function hasQueuedDatagrams(socket: Partial<Pick<Socket, 'getSendQueueCount'>>): boolean {
  return (socket.getSendQueueCount?.() ?? 0) > 0;
}

/** The packets of a batch have one destination and one size; the last may be shorter. */
function batchLength(departures: readonly Departure[], start: number, first: Departure): number {
  const sizeBytes = first.packet.length;
  const most = Math.min(maxBatchPackets, Math.floor(maxBatchBytes / sizeBytes));
  let count = 0;
  while (count < most) {
    const next = departures[start + count];
    if (next?.address !== first.address || next.udpPort !== first.udpPort) break;
    if (next.fragmentation !== undefined || next.packet.length > sizeBytes) break;
    count += 1;
    if (next.packet.length < sizeBytes) break;
  }
  return count < leastBatchPackets ? 1 : count;
}

/** Packets mostly lie one after the other in the writer's buffer. Node takes long for each piece of a datagram, so those become one. */
function joined(batch: readonly Departure[]): Uint8Array[] {
  const pieces: Uint8Array[] = [];
  let sizeBytes = 0;
  for (const [index, { packet }] of batch.entries()) {
    const { buffer } = packet;
    const next = batch[index + 1]?.packet;
    const end = packet.byteOffset + packet.length;
    sizeBytes += packet.length;
    if (next?.byteOffset === end && next.buffer === buffer) continue;
    pieces.push(new Uint8Array(buffer, end - sizeBytes, sizeBytes));
    sizeBytes = 0;
  }
  return pieces;
}
