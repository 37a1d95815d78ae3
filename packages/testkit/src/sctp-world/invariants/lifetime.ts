import type { SctpAssociation } from '@rserpool/sctp';
import type { AssociationEnd, EndEvent } from '../association-end.ts';
import type { Passage } from '../packet-network.ts';
import type { SctpProcess } from '../sctp-process.ts';
import { chunkTypes } from '../wire/seen-packet.ts';
import { SctpInvariant } from './sctp-invariant.ts';

/** An endpoint accepts an association only if its peer has opened it. Forged cookies must not create one (RFC 9260 section 5.1.5). */
export class AcceptedWasOpened extends SctpInvariant {
  readonly name = 'accepted-was-opened';

  override onEnd(end: AssociationEnd, { type }: EndEvent): void {
    if (
      type !== 'accepted' ||
      this.world.endsWithTag(end.association.remoteTag).some(({ isOpener }) => isOpener)
    )
      return;
    this.violated(
      `${end.name} was accepted from ${end.association.remoteAddresses.join(', ')}, where nobody opened it`,
    );
  }
}

/**
 * Between two endpoints there is one association at a time (RFC 9260 section 1.3), and an endpoint lists exactly those that are not down. A
 * peer that starts again behind another UDP port, or at another address, is taken for another one, until the association from before is lost.
 */
export class OneAssociation extends SctpInvariant {
  readonly name = 'one-association';

  override afterEvent({ alive, name, ends, endpoint }: SctpProcess): void {
    if (!alive) return;
    const peers = new Map<string, SctpAssociation>();
    let count = 0;
    for (const end of ends) {
      if (end.down !== undefined || end.association.state === 'closed') continue;
      count += 1;
      if (!endpoint.associations.has(end.association))
        this.violated(`${end.name} is not listed by its endpoint`);
      const { remotePort, remoteAddresses } = end.association;
      const peer = `${this.world.machineAt(remoteAddresses[0] ?? '')?.name ?? '?'} ${remotePort}`;
      const other = peers.get(peer);
      if (other !== undefined && this.#areWithOneEndpoint(other, end.association))
        this.violated(`${name} has two associations with ${peer}`);
      peers.set(peer, end.association);
    }
    if (endpoint.associations.size !== count)
      this.violated(`${name} lists ${endpoint.associations.size} associations, it has ${count}`);
  }

  #areWithOneEndpoint(one: SctpAssociation, other: SctpAssociation): boolean {
    const [paths, others] = [one.status().paths, other.status().paths];
    if (!paths.some(({ udpPort }) => others.some((path) => path.udpPort === udpPort))) return false;
    return ![...paths, ...others].some(({ address }) => this.world.hasLost(address));
  }
}

/** SHUTDOWN and SHUTDOWN ACK are sent when everything that the sender had sent is acknowledged (RFC 9260 section 9.2). */
export class ShutdownAfterData extends SctpInvariant {
  readonly name = 'shutdown-after-data';

  override onPacketSent(by: SctpProcess | undefined, { packet }: Passage): void {
    if (by === undefined || (packet.shutdownTsn === undefined && !packet.has(chunkTypes.shutdownAck))) return;
    const end = by.endSendingWith(packet.verificationTag);
    if (end === undefined) return;
    const open = this.view.wire.sentBy(end)?.awaited.length ?? 0;
    if (open > 0) this.violated(`${end.name} shuts down with ${open} DATA chunks that are not acknowledged`);
    const { unsentBytes } = end.association.status();
    if (unsentBytes > 0) this.violated(`${end.name} shuts down with ${unsentBytes} bytes that are not sent`);
  }
}

/** If associations are closed after healing, both ends get the reason 'closed', and no other. */
export class ClosesInOrder extends SctpInvariant {
  readonly name = 'closes-in-order';
  isEnding = false;

  override onEnd(end: AssociationEnd, event: EndEvent): void {
    if (!this.isEnding || event.type !== 'down' || event.reason === 'closed') return;
    const isHalfOpen = this.world.peerOf(end)?.isAlive !== true && end.parameters.heartbeatIntervalMs === 0;
    if (!isHalfOpen)
      this.violated(`${end.name} went down (${event.reason}) when all associations were closed`);
  }

  override ended(): void {
    for (const { liveEnds } of this.world.processes) {
      const [end] = liveEnds;
      if (end !== undefined)
        this.violated(`${end.name} is still ${end.association.state} after it was closed`);
    }
  }
}

type Down = Extract<EndEvent, { type: 'down' }>;

/** An INIT is repeated this long after its target has refused packets, because refusals can be forged, and a distant peer may answer late. */
const refusedInitsMs = 300;

/** T5-shutdown-guard (RFC 9260 section 9.2). */
const guardFactor = 5;

/**
 * Associations go down for a reason: somebody closed or aborted it, its peer is gone, or packets were lost. Forged packets are none, and
 * neither is anything that a network may do short of losing packets.
 */
export class EndsForAReason extends SctpInvariant {
  readonly name = 'ends-for-a-reason';
  readonly #closedMs = new WeakMap<AssociationEnd, number>();
  readonly #hasPaused = new WeakSet<AssociationEnd>();

  override onEnd(end: AssociationEnd, event: EndEvent): void {
    if (event.type === 'closing') this.#closedMs.set(end, this.world.clock.nowMs);
    if (event.type === 'paused' || (event.type === 'closing' && end.isPaused)) this.#hasPaused.add(end);
    if (event.type !== 'down' || this.#hasReason(end, event)) return;
    const causes = event.causes.map(({ code }) => code).join(', ');
    const peer = this.world.peerOf(end);
    const peerText =
      peer === undefined ? 'no peer' : `its peer ${peer.name} is ${peer.down ?? peer.association.state}`;
    this.violated(`${end.name} is down (${event.reason}; causes: ${causes}) without a reason; ${peerText}`);
  }

  #hasReason(end: AssociationEnd, { reason, causes }: Down): boolean {
    const peer = this.world.peerOf(end);
    switch (reason) {
      case 'closed':
        return this.#mayClose(end) || (peer !== undefined && this.#mayClose(peer));
      case 'aborted':
        if (end.hasAborted || peer?.hasAborted === true || this.#isGone(peer)) return true;
        return causes.length === 0 && this.#guardMayHaveRung(end, peer);
      case 'restarted':
        // An application that has already closed does not learn that it is up. The peer may have called our new address, which it takes for another peer's.
        return (end.isUp || end.hasClosed) && (this.#isGone(peer) || this.#hasMoved(end));
      case 'lost':
        return (
          this.#isGone(peer) || this.#wasDisturbedSince(end, this.world.clock.nowMs - this.view.bounds.lossMs)
        );
      case 'unreachable':
        return (
          end.hasAborted ||
          this.#isRefused(end) ||
          // What the process before it has sent may still be on its way, and make an association that shuts this one out.
          this.#wasDisturbedSince(end, end.openedAtMs - this.view.plan.roundTripMs) ||
          (causes.some(({ code }) => code === 'restart-with-new-addresses') &&
            (this.#hasMoved(end) || this.#callsBothFamilies(end)))
        );
    }
  }

  #hasMoved({ process: { machine } }: AssociationEnd): boolean {
    return machine.renumberedAtMs > -Infinity;
  }

  /** A wildcard names an address of each family that it calls. The process before it may have called only one (RFC 9260 section 5.2.2). */
  #callsBothFamilies({ process, association }: AssociationEnd): boolean {
    const families = new Set(association.localAddresses.map((address) => address.includes(':')));
    return process.isWildcard && process.incarnation > 1 && families.size > 1;
  }

  #mayClose(end: AssociationEnd): boolean {
    return end.hasClosed || end.autocloses;
  }

  /** Dead, down, about to hear so, or it never was. */
  #isGone(peer: AssociationEnd | undefined): boolean {
    return peer?.isAlive !== true || peer.association.state === 'closed';
  }

  #isRefused(end: AssociationEnd): boolean {
    const { isAttacked, roundTripMs } = this.view.plan;
    const isForged = isAttacked && roundTripMs > refusedInitsMs;
    const machine = this.world.machineAt(end.association.remoteAddresses[0] ?? '');
    return isForged || machine?.process?.accepts === false;
  }

  #guardMayHaveRung(...ends: readonly (AssociationEnd | undefined)[]): boolean {
    return ends.some((end) => {
      if (end === undefined) return false;
      if (end.autocloses) return true;
      const closedMs = this.#closedMs.get(end);
      return (
        closedMs !== undefined && this.world.clock.nowMs - closedMs >= guardFactor * end.parameters.rtoMinMs
      );
    });
  }

  #wasDisturbedSince(end: AssociationEnd, sinceMs: number): boolean {
    const machine = this.world.machineAt(end.association.remoteAddresses[0] ?? '');
    return machine === undefined || this.view.disturbances.lastMs(end.process.machine, machine) >= sinceMs;
  }
}

/** When everything is well again, either both ends of an association are up or neither is; each has what was sent, and nothing waits. */
export class NoHalfOpen extends SctpInvariant {
  readonly name = 'no-half-open';

  override unsettled(): string | undefined {
    for (const { liveEnds } of this.world.processes) {
      for (const end of liveEnds) {
        const { association, name } = end;
        if (association.state !== 'established') return `${name} is ${association.state}`;
        if (this.world.peerOf(end)?.isAlive !== true) {
          if (end.parameters.heartbeatIntervalMs > 0) return `${name} is up, its peer is not`;
          continue; // nothing can tell it
        }
        const { unsentBytes, unacknowledgedBytes, heldBytes } = association.status();
        if (unsentBytes + unacknowledgedBytes > 0)
          return `${name} has ${unsentBytes + unacknowledgedBytes} bytes to send`;
        if (heldBytes > 0) return `${name} holds ${heldBytes} bytes`;
        if (end.openResets > 0) return `${name} waits for ${end.openResets} stream resets`;
      }
    }
    return undefined;
  }
}

/** An endpoint without associations needs one timer, for the keys of its cookies. */
const idleTimers = 1;

/** When all associations are down, endpoints have no associations and no timers of theirs; closed endpoints have none at all, and nothing is sent any more. */
export class NothingLeft extends SctpInvariant {
  readonly name = 'nothing-left';

  override ended(): void {
    for (const process of this.world.processes) {
      const { size } = process.endpoint.associations;
      if (size > 0) this.violated(`${process.name} has ${size} associations, all are down`);
      const pending = this.world.clock.pendingOf(process);
      if (pending.length > idleTimers)
        this.violated(`${process.name} has ${pending.length} timers, all associations are down`);
    }
    const { inFlight } = this.world.network;
    if (inFlight > 0) this.violated(`${inFlight} packets are on their way, all associations are down`);
  }

  override stopped(): void {
    for (const process of this.world.processes) {
      const [first, ...more] = this.world.clock.pendingOf(process);
      if (first !== undefined)
        this.violated(
          `${process.name} was closed and has a timer at ${first.timeMs.toFixed(0)} ms, and ${more.length} more`,
        );
    }
  }
}
