import type { PathStatus } from '@rserpool/sctp';
import type { AssociationEnd } from '../association-end.ts';
import type { Passage } from '../packet-network.ts';
import type { SctpProcess } from '../sctp-process.ts';
import { packetChecksum, statedChecksum } from '../wire/packet-checksum.ts';
import { chunkTypes } from '../wire/seen-packet.ts';
import type { SeenPacket } from '../wire/seen-packet.ts';
import type { SentData } from '../wire/sent-data.ts';
import { isAfter } from '../wire/tsn.ts';
import { isMultipath } from '../wire/wire-record.ts';
import type { DataSending } from '../wire/wire-record.ts';
import { SctpInvariant } from './sctp-invariant.ts';

/** The checksum of every nth packet is computed again. */
const checksumEvery = 8;
/** Chunks that nothing may be bundled with (RFC 9260 section 6.10). */
const lonely: readonly number[] = [chunkTypes.init, chunkTypes.initAck, chunkTypes.shutdownComplete];

/** Packets are as RFC 9260 sections 3, 6.8, 6.10 and 8.5 have them: sizes, padding, checksum, tag, ports, what may be bundled, control before DATA. */
export class PacketsWellFormed extends SctpInvariant {
  readonly name = 'packets-well-formed';
  #count = 0;

  override onPacketSent(by: SctpProcess | undefined, { from, to, packet }: Passage): void {
    if (by === undefined) return;
    const { bytes, chunks } = packet;
    const wrong = (what: string): never => this.violated(`${by.name} sends a packet ${what}`);
    this.#count += 1;
    if (this.#count % checksumEvery === 0 && packetChecksum(bytes) !== statedChecksum(bytes))
      wrong('with a wrong checksum');
    if (packet.sourcePort !== by.machine.port) wrong(`from port ${packet.sourcePort}`);
    if (this.world.machineAt(from.address) !== by.machine)
      wrong(`from ${from.address}, which is not its address`);
    if (from.address.includes(':') !== to.address.includes(':'))
      wrong(`from ${from.address} to ${to.address}`);
    if (bytes.length % 4 !== 0) wrong(`of ${bytes.length} bytes`);
    // What cannot be split, such as a cookie with many addresses, IP may split.
    const { maxPacketBytes, largerPacketsBytes } = by.options;
    const mayBeLarger = packet.data.length > 0 || packet.has(chunkTypes.pad);
    const mostBytes = Math.max(maxPacketBytes, ...(mayBeLarger ? largerPacketsBytes : []));
    if (bytes.length > mostBytes && (chunks.length > 1 || packet.data.length > 0))
      wrong(`of ${bytes.length} bytes with ${chunks.length} chunks`);
    if (chunks.length === 0) wrong('without chunks');
    if (packet.verificationTag === 0 && !packet.has(chunkTypes.init)) wrong('with verification tag 0');
    if (packet.verificationTag !== 0 && packet.has(chunkTypes.init))
      wrong('with INIT and a verification tag');
    if (chunks.length > 1 && chunks.some(({ type }) => lonely.includes(type)))
      wrong('with a chunk that must be alone in it');
    const fault = faultOfChunks(packet);
    if (fault !== undefined) wrong(fault);
  }
}

function faultOfChunks({ bytes, chunks }: SeenPacket): string | undefined {
  let end = 12;
  let hasData = false;
  for (const { type, start, lengthBytes } of chunks) {
    if (start !== end) return `with a gap before byte ${start}`;
    if (hasData && type !== chunkTypes.data) return 'with control chunks after DATA';
    hasData ||= type === chunkTypes.data;
    end = (start + lengthBytes + 3) & ~3;
    for (let at = start + lengthBytes; at < end; at += 1)
      if (bytes[at] !== 0) return 'with padding that is not zero';
  }
  return end === bytes.length ? undefined : `with ${bytes.length - end} bytes after its chunks`;
}

const commonHeaderBytes = 12;

/**
 * Before a packet with DATA is sent, less than the congestion window is in flight on its path, so that at most one packet exceeds it (RFC 9260
 * section 6.1, rule B). One packet of a Fast Retransmit goes all the same (section 7.2.4). What is in flight counts at least what was just sent.
 * The window begins as section 7.2.1 says, and grows by a packet in an event at most. With the tuning 'internet' it begins as in
 * RFC 6928, and never exceeds twice the largest flight by more than a packet.
 */
export class CongestionWindow extends SctpInvariant {
  readonly name = 'congestion-window';
  /** The ends that have sent in this event. */
  readonly #haveSent = new Set<AssociationEnd>();
  /** By end and path. */
  readonly #windows = new WeakMap<AssociationEnd, Map<string, number>>();
  readonly #largestFlightsBytes = new WeakMap<AssociationEnd, number>();

  override onDataSent({ end, packet, path, newChunks }: DataSending): void {
    if (path === undefined) this.violated(`${end.name} sends DATA to an address that is not on a path`);
    const sizeBytes = packet.data.reduce((sum, data) => sum + data.sizeBytes, 0);
    const flightBytes = path.flightBytes - sizeBytes;
    const { congestionWindowBytes: windowBytes, address } = path;
    if (flightBytes < 0)
      this.violated(
        `${end.name} has ${path.flightBytes} bytes in flight to ${address}, but sends ${sizeBytes}`,
      );
    const mayBeFastRetransmission = newChunks.length === 0 && !this.#haveSent.has(end);
    this.#haveSent.add(end);
    if (flightBytes >= windowBytes && !mayBeFastRetransmission)
      this.violated(
        `${end.name} sends to ${address}, where ${flightBytes} bytes are in flight, window ${windowBytes}`,
      );
  }

  override afterEvent({ ends }: SctpProcess): void {
    this.#haveSent.clear();
    for (const end of ends) if (end.isAlive) this.#lookAtGrowth(end);
  }

  #usedWindowBytes(end: AssociationEnd, path: PathStatus): number {
    const flightBytes = Math.max(this.#largestFlightsBytes.get(end) ?? 0, path.flightBytes);
    this.#largestFlightsBytes.set(end, flightBytes);
    const { maxPacketBytes, largerPacketsBytes } = end.process.options;
    const packetBytes = Math.max(maxPacketBytes, ...largerPacketsBytes);
    return Math.max(14_600, 4 * packetBytes, 2 * flightBytes + packetBytes);
  }

  #lookAtGrowth(end: AssociationEnd): void {
    let windows = this.#windows.get(end);
    if (windows === undefined) this.#windows.set(end, (windows = new Map<string, number>()));
    for (const path of end.association.status().paths) {
      const before = windows.get(path.address);
      const standard = before === undefined ? initialWindowBytes(path) : grownWindowBytes(before, path);
      const allowed = end.parameters.tuning === 'internet' ? this.#usedWindowBytes(end, path) : standard;
      if (path.congestionWindowBytes > allowed) {
        const change = before === undefined ? 'begins with' : `grows from ${before} to`;
        this.violated(
          `the window of ${end.name} to ${path.address} ${change} ${path.congestionWindowBytes}, at most ${allowed}`,
        );
      }
      windows.set(path.address, path.congestionWindowBytes);
    }
  }
}

/** PMDCS. */
function maxDataBytes({ maxPacketBytes }: PathStatus): number {
  return maxPacketBytes - commonHeaderBytes;
}

function initialWindowBytes(path: PathStatus): number {
  const packetBytes = maxDataBytes(path);
  return Math.min(4 * packetBytes, Math.max(2 * packetBytes, path.address.includes(':') ? 4_344 : 4_404));
}

/** By a packet; or, as section 7.2.3 has it to the letter, to four packets when a loss is reported. */
function grownWindowBytes(before: number, path: PathStatus): number {
  const packetBytes = maxDataBytes(path);
  return Math.max(before + packetBytes, 4 * packetBytes);
}

/** An event releases no more than Max.Burst packets with new DATA (RFC 9260 section 6.1, rule D); a packet may bring a SHUTDOWN and a SACK chunk, which are two; and a Fast Retransmit, which is one more. */
export class BurstLimit extends SctpInvariant {
  readonly name = 'burst-limit';
  readonly #counts = new Map<AssociationEnd, number>();

  override onDataSent({ end, newChunks }: DataSending): void {
    if (newChunks.length === 0) return;
    const count = (this.#counts.get(end) ?? 0) + 1;
    this.#counts.set(end, count);
    const limit = 2 * end.parameters.maxBurstPackets + 1;
    if (count > limit)
      this.violated(
        `${end.name} sends ${count} packets at once, Max.Burst is ${end.parameters.maxBurstPackets}`,
      );
  }

  override afterEvent(): void {
    if (this.#counts.size > 0) this.#counts.clear();
  }
}

/** Lost data is sent before new data: in a packet, and among the packets of one event (RFC 9260 section 6.1, rule C). */
export class LostBeforeNew extends SctpInvariant {
  readonly name = 'lost-before-new';
  /** The ends that have sent new data in this event. */
  readonly #sentNew = new Set<AssociationEnd>();

  override onDataSent({ end, packet, sent }: DataSending): void {
    for (const data of packet.data) {
      if (sent.isNew(data)) this.#sentNew.add(end);
      else if (this.#sentNew.has(end))
        this.violated(`${end.name} sends TSN ${data.tsn} again after something new`);
    }
  }

  override afterEvent(): void {
    if (this.#sentNew.size > 0) this.#sentNew.clear();
  }
}

/**
 * Nothing is sent again without a reason: a timeout, reports that it is missing, or an acknowledgement that was taken back (RFC 9260 sections
 * 6.3.3 and 7.2.4). And no timeout comes before something has been on its way for RTO.Min (sections 6.3.1 and 6.3.2).
 */
export class PatientRetransmission extends SctpInvariant {
  readonly name = 'patient-retransmission';
  /** T3-rtx expirations, as they were after the last event. */
  readonly #timeouts = new WeakMap<AssociationEnd, number>();

  override onDataSent({ end, packet, sent, status, path }: DataSending): void {
    const timeouts = status.counters.retransmissionTimeouts;
    if (timeouts > (this.#timeouts.get(end) ?? 0)) this.#checkTimeout(end, sent);
    this.#timeouts.set(end, timeouts);
    for (const { tsn } of packet.data) {
      const chunk = sent.outstanding.get(tsn);
      if (chunk === undefined) {
        if (!sent.isNew({ tsn })) this.violated(`${end.name} sends TSN ${tsn} again, which was acknowledged`);
        continue;
      }
      if (chunk.isGapAcknowledged)
        this.violated(`${end.name} sends TSN ${tsn} again, which a gap block reports`);
      const hasTimedOut = timeouts > chunk.timeoutsWhenSent;
      // With multipath, data of other paths is no sign of loss. It is only a reason to move a chunk that it waits for.
      const mayCountAll = !isMultipath(end) || chunk.path !== sent.pathTo(path?.address ?? '');
      const isMissed = chunk.path.isOvertaken(chunk) || (mayCountAll && chunk.missIndications > 0);
      if (hasTimedOut || isMissed || chunk.wasTakenBack) continue;
      const afterMs = (this.world.clock.nowMs - chunk.lastSentAtMs).toFixed(1);
      this.violated(`${end.name} sends TSN ${tsn} again after ${afterMs} ms without a sign of loss`);
    }
  }

  override afterEvent({ ends }: SctpProcess): void {
    for (const end of ends)
      if (end.isAlive) this.#timeouts.set(end, end.association.status().counters.retransmissionTimeouts);
  }

  #checkTimeout(end: AssociationEnd, { outstanding }: SentData): void {
    let oldestMs = Infinity;
    for (const { lastSentAtMs } of outstanding.values()) oldestMs = Math.min(oldestMs, lastSentAtMs);
    const waitedMs = this.world.clock.nowMs - oldestMs;
    if (waitedMs < end.leastRtoMs - 0.001)
      this.violated(
        `${end.name} has a timeout when nothing has been on its way longer than ${waitedMs.toFixed(1)} ms`,
      );
  }
}

/** The third report that a TSN is missing makes its sender send again at once, outside of Fast Recovery (RFC 9260 section 7.2.4). */
export class FastRetransmission extends SctpInvariant {
  readonly name = 'fast-retransmission';
  #due: { readonly end: AssociationEnd; readonly tsn: number } | undefined;

  override onFastRetransmissionDue(end: AssociationEnd, tsn: number): void {
    // The reordering window of RFC 8985.
    const mayWait = end.parameters.tuning === 'internet' && !isMultipath(end);
    if (mayWait && this.view.wire.sentBy(end)?.hasSeenDisorder === true) return;
    this.#due = { end, tsn };
  }

  override onDataSent({ end, packet, newChunks }: DataSending): void {
    const due = this.#due;
    if (due?.end !== end || newChunks.length === packet.data.length) return;
    if (packet.data.some(({ tsn }) => !isAfter(tsn, due.tsn))) this.#due = undefined;
  }

  override afterEvent(process: SctpProcess): void {
    const due = this.#due;
    if (due?.end.process !== process) return;
    this.#due = undefined;
    if (!due.end.isAlive || due.end.association.state === 'closed') return;
    this.violated(
      `${due.end.name} does not send TSN ${due.tsn} again, of which three SACK chunks tell that it is missing`,
    );
  }
}
