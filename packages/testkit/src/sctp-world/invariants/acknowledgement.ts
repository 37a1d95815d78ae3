import { defaultEndpointLimits } from '@rserpool/sctp';
import type { AssociationState, EndpointLimits } from '@rserpool/sctp';
import type { AssociationEnd } from '../association-end.ts';
import type { Passage } from '../packet-network.ts';
import type { SctpProcess } from '../sctp-process.ts';
import { chunkTypes } from '../wire/seen-packet.ts';
import type { SeenPacket, SeenSack } from '../wire/seen-packet.ts';
import { isAfter, plus } from '../wire/tsn.ts';
import type { DataSending } from '../wire/wire-record.ts';
import { SctpInvariant } from './sctp-invariant.ts';

/** SACK and SHUTDOWN chunks acknowledge only what has arrived, in gap blocks that are in order, and offer no more window than there is. */
export class AcknowledgedWasReceived extends SctpInvariant {
  readonly name = 'acknowledged-was-received';

  override onPacketSent(by: SctpProcess | undefined, { packet }: Passage): void {
    if (by === undefined) return;
    const { sack, shutdownTsn, verificationTag } = packet;
    if (sack === undefined && shutdownTsn === undefined) return;
    const end = by.endSendingWith(verificationTag);
    if (end === undefined) return;
    if (sack !== undefined) this.#checkSack(end, sack);
    if (shutdownTsn !== undefined) this.#checkCumulative(end, shutdownTsn);
  }

  #checkSack(end: AssociationEnd, sack: SeenSack): void {
    this.#checkCumulative(end, sack.cumulativeTsn);
    const limitBytes = largestWindowBytes(end.process.options.endpoint.limits);
    if (sack.windowBytes > limitBytes)
      this.violated(`${end.name} offers a window of ${sack.windowBytes} bytes, it has ${limitBytes}`);
    const arrived = this.view.wire.arrivedAt(end.process, end.association.localTag);
    let before = 0;
    for (const [first, last] of sack.gaps) {
      if (first < before + 2 || last < first)
        this.violated(`${end.name} reports gap block ${first}-${last} after ${before}`);
      before = last;
      for (let offset = first; offset <= last; offset += 1) {
        const tsn = plus(sack.cumulativeTsn, offset);
        if (!arrived.has(tsn) && isAfter(tsn, this.#cumulativeTsn(end)))
          this.violated(`${end.name} reports TSN ${tsn} in a gap block, which has not arrived`);
      }
    }
  }

  #checkCumulative(end: AssociationEnd, tsn: number): void {
    const arrived = this.#cumulativeTsn(end);
    if (isAfter(tsn, arrived))
      this.violated(`${end.name} acknowledges up to TSN ${tsn}, ${arrived} has arrived`);
  }

  #cumulativeTsn(end: AssociationEnd): number {
    const { localTag, remoteTag } = end.association;
    const { wire } = this.view;
    const initialTsn = wire.initOf(remoteTag)?.initialTsn;
    if (initialTsn === undefined) this.violated(`${end.name} acknowledges DATA of a peer without INIT`);
    return wire.arrivedAt(end.process, localTag).cumulativeTsn(initialTsn);
  }
}

/** RFC 9260 section 6. */
const receivingStates: readonly AssociationState[] = ['established', 'shutdown-pending', 'shutdown-sent'];

interface Owed {
  packets: number;
  readonly sinceMs: number;
}

/** Whoever receives DATA acknowledges it after SACK.Delay at the latest, and at least every second packet (RFC 9260 section 6.2). */
export class AcknowledgedInTime extends SctpInvariant {
  readonly name = 'acknowledged-in-time';
  readonly #owed = new Map<AssociationEnd, Owed>();

  override onPacketArrived(at: SctpProcess, { from }: Passage, packet: SeenPacket): void {
    if (packet.data.length === 0) return;
    const end = at.endWithTag(packet.verificationTag);
    if (end?.isAlive !== true || !receivingStates.includes(end.association.state)) return;
    if (!end.association.remoteAddresses.includes(from.address)) return;
    const owed = this.#owed.get(end);
    if (owed === undefined) this.#owed.set(end, { packets: 1, sinceMs: this.world.clock.nowMs });
    else owed.packets += 1;
  }

  override onPacketSent(by: SctpProcess | undefined, { packet }: Passage): void {
    if (by === undefined || this.#owed.size === 0) return;
    if (packet.sack === undefined && packet.shutdownTsn === undefined && !packet.has(chunkTypes.abort))
      return;
    const end = by.endSendingWith(packet.verificationTag);
    if (end !== undefined) this.#owed.delete(end);
  }

  override afterEvent(): void {
    for (const [end, { packets, sinceMs }] of this.#owed) {
      const waitedMs = this.world.clock.nowMs - sinceMs;
      if (!end.isAlive || !receivingStates.includes(end.association.state)) this.#owed.delete(end);
      else if (packets > 1 || waitedMs > this.view.bounds.sackDelayMs + 1)
        this.violated(
          `${end.name} has not acknowledged ${packets} packets with DATA for ${waitedMs.toFixed(0)} ms`,
        );
    }
  }
}

/**
 * New DATA goes only where the peer has room for it: with what is on its way it is not more than the window that the peer told last (RFC 9260
 * section 6.1, rule A). A single chunk may always go, as a zero window probe.
 */
export class ReceiveWindow extends SctpInvariant {
  readonly name = 'receive-window';

  override onDataSent({ end, sent, newChunks }: DataSending): void {
    if (newChunks.length === 0) return;
    const newBytes = newChunks.reduce((sum, { userBytes }) => sum + userBytes, 0);
    const onTheirWay = sent.outstandingUserBytes;
    if (newBytes + onTheirWay <= sent.windowBytes) return;
    if (newChunks.length === 1 && sent.awaited.length === 0) return;
    const window = `the window is ${sent.windowBytes}`;
    this.violated(`${end.name} sends ${newBytes} new bytes with ${onTheirWay} on their way, ${window}`);
  }
}

/**
 * A receiver holds no more than its window, and once again as much of what fills gaps; a sender no more than its application was allowed
 * to give it.
 */
export class HeldWithinLimits extends SctpInvariant {
  readonly name = 'held-within-limits';

  override afterEvent({ ends, options }: SctpProcess): void {
    const receiveWindowBytes = largestWindowBytes(options.endpoint.limits);
    const { maxSendBufferBytes } = {
      ...defaultEndpointLimits,
      ...options.endpoint.limits,
    };
    for (const end of ends) {
      if (!end.isAlive) continue;
      const { heldBytes, unsentBytes, unacknowledgedBytes } = end.association.status();
      if (heldBytes < 0 || heldBytes > 2 * receiveWindowBytes)
        this.violated(`${end.name} holds ${heldBytes} bytes, its window is ${receiveWindowBytes}`);
      const buffered = unsentBytes + unacknowledgedBytes;
      if (unsentBytes < 0 || unacknowledgedBytes < 0 || buffered > maxSendBufferBytes)
        this.violated(`${end.name} has ${unsentBytes} bytes to send and ${unacknowledgedBytes} on their way`);
    }
  }
}

function largestWindowBytes(limits: Partial<EndpointLimits> | undefined): number {
  const { receiveWindowBytes, maxWindowBytes = 0 } = { ...defaultEndpointLimits, ...limits };
  return Math.max(receiveWindowBytes, maxWindowBytes);
}
