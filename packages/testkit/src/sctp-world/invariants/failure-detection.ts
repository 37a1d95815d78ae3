import type { AssociationState } from '@rserpool/sctp';
import type { AssociationEnd } from '../association-end.ts';
import type { Passage } from '../packet-network.ts';
import type { SctpProcess } from '../sctp-process.ts';
import { addressCheckMs } from '../sctp-world.ts';
import type { SeenPacket } from '../wire/seen-packet.ts';
import { SctpInvariant } from './sctp-invariant.ts';

interface Mark {
  readonly what: string;
  readonly sinceMs: number;
}

/**
 * An association does not hang: it is up or given up after a while, what it has to send is acknowledged bit by bit (unless the peer's
 * application does not read), its end comes to an end; or it is down.
 */
export class KeepsGoing extends SctpInvariant {
  readonly name = 'keeps-going';
  readonly #marks = new Map<AssociationEnd, Mark>();

  override now(): void {
    const { nowMs } = this.world.clock;
    for (const { ends } of this.world.processes) {
      for (const end of ends) {
        const boundMs = end.isAlive ? this.#boundMs(end) : undefined;
        if (boundMs === undefined) {
          this.#marks.delete(end);
          continue;
        }
        const what = this.#progressOf(end);
        const mark = this.#marks.get(end);
        if (mark?.what !== what) this.#marks.set(end, { what, sinceMs: nowMs });
        else if (nowMs - mark.sinceMs > boundMs)
          this.violated(
            `${end.name} does not get on for ${(nowMs - mark.sinceMs).toFixed(0)} ms: ${what}, allowed are ${boundMs.toFixed(0)}`,
          );
      }
    }
  }

  /** Undefined: it waits for nothing that must come. */
  #boundMs(end: AssociationEnd): number | undefined {
    const { setupMs, stallMs, shutdownMs } = this.view.bounds;
    const { state } = end.association;
    if (isOpening(state)) return setupMs;
    if (state === 'closed') return undefined; // its application has not read what it is to hear before
    if (this.world.peerOf(end)?.isPaused === true) return undefined;
    const { unsentBytes, unacknowledgedBytes } = end.association.status();
    if (unsentBytes + unacknowledgedBytes > 0) return stallMs;
    return state === 'established' ? undefined : shutdownMs;
  }

  #progressOf(end: AssociationEnd): string {
    const { state } = end.association;
    const { unsentBytes, unacknowledgedBytes } = end.association.status();
    const acknowledged = this.view.wire.sentBy(end)?.acknowledgedBytes ?? 0;
    return `${state}, ${acknowledged} bytes acknowledged${unsentBytes + unacknowledgedBytes > 0 ? ', more to send' : ''}`;
  }
}

function isOpening(state: AssociationState): boolean {
  return state === 'cookie-wait' || state === 'cookie-echoed';
}

/** An association with heartbeats hears its peer from time to time, or is down (RFC 9260 sections 8.1 and 8.3). */
export class PeerLossNoticed extends SctpInvariant {
  readonly name = 'peer-loss-noticed';
  readonly #heardMs = new WeakMap<AssociationEnd, number>();

  override onPacketArrived(at: SctpProcess, _passage: Passage, packet: SeenPacket): void {
    const end = at.endWithTag(packet.verificationTag);
    if (end !== undefined) this.#heardMs.set(end, this.world.clock.nowMs);
  }

  override now(): void {
    const { nowMs } = this.world.clock;
    for (const { ends } of this.world.processes) {
      for (const end of ends) {
        if (!end.isAlive || !end.isUp) continue;
        if (end.parameters.heartbeatIntervalMs === 0) this.#heardMs.set(end, nowMs);
        const silentMs = nowMs - (this.#heardMs.get(end) ?? end.openedAtMs);
        if (silentMs > this.view.bounds.lossMs)
          this.violated(
            `${end.name} is ${end.association.state} and has not heard its peer for ${silentMs.toFixed(0)} ms`,
          );
      }
    }
  }
}

/**
 * A path on which nothing arrives at the peer is inactive after a while (RFC 9260 section 8.2), and when nothing is cut or lost any more all
 * paths are active again (section 8.3).
 */
export class PathFailureNoticed extends SctpInvariant {
  readonly name = 'path-failure-noticed';
  /** By end and address: since when. */
  readonly #deaf = new WeakMap<AssociationEnd, Map<string, number>>();

  override now(): void {
    for (const { ends } of this.world.processes) {
      for (const end of ends) {
        if (!end.isAlive || !end.isUp || end.association.state !== 'established') continue;
        if (end.parameters.heartbeatIntervalMs > 0) this.#look(end);
        else this.#deaf.delete(end);
      }
    }
  }

  override unsettled(): string | undefined {
    for (const { ends } of this.world.processes) {
      for (const end of ends) {
        if (
          !end.isAlive ||
          end.association.state !== 'established' ||
          end.parameters.heartbeatIntervalMs === 0
        )
          continue;
        const path = end.association
          .status()
          .paths.find(
            ({ address, state }) =>
              state !== 'active' &&
              this.#isOwned(address) &&
              hasWayTo(end, address) &&
              !(state === 'unconfirmed' && this.#mayLackOwnAddress(end, address)),
          );
        if (path !== undefined) return `the path of ${end.name} to ${path.address} is ${path.state}`;
      }
    }
    return undefined;
  }

  /**
   * The peer does not know our address on the network of its own, so the path there needs two links. That is right only if the address is new, or if
   * the peer still had an earlier association, to which a restart must not add addresses.
   */
  #mayLackOwnAddress({ association, process }: AssociationEnd, address: string): boolean {
    const own = process.routes?.neighbourOf?.(address);
    if (own === undefined || association.localAddresses.includes(own)) return false;
    return process.machine.renumberedAtMs > -Infinity || process.incarnation > 1 || process.ends.length > 1;
  }

  /** Whether only one machine has the address. */
  #isOwned(address: string): boolean {
    return this.world.machineAt(address)?.addresses.includes(address) === true;
  }

  #look(end: AssociationEnd): void {
    const { nowMs } = this.world.clock;
    let deaf = this.#deaf.get(end);
    if (deaf === undefined) this.#deaf.set(end, (deaf = new Map<string, number>()));
    for (const { address, state } of end.association.status().paths) {
      if (!this.#isDeaf(end, address)) {
        deaf.delete(address);
        continue;
      }
      const sinceMs = deaf.get(address) ?? nowMs;
      deaf.set(address, sinceMs);
      if (state === 'active' && nowMs - sinceMs > this.view.bounds.pathFailureMs)
        this.violated(
          `${end.name} takes the path to ${address} for active, where nothing passes for ${(nowMs - sinceMs).toFixed(0)} ms`,
        );
    }
  }

  /** Nothing that the end sends arrives at this address. */
  #isDeaf(end: AssociationEnd, address: string): boolean {
    if (this.world.hasLost(address)) return true;
    const sources = end.process.machine.addresses.filter(
      (source) => source.includes(':') === address.includes(':'),
    );
    return sources.every((source) => this.world.network.path(source, address).isCut(source));
  }
}

/** Whether the machine still has one of the addresses that the peer knows and that can reach the other. */
function hasWayTo({ association, process }: AssociationEnd, address: string): boolean {
  return association.localAddresses.some(
    (own) => own.includes(':') === address.includes(':') && process.machine.allAddresses.includes(own),
  );
}

/** An association all of whose paths begin at addresses that this machine has lost is down within a second. */
export class AddressLossNoticed extends SctpInvariant {
  readonly name = 'address-loss-noticed';

  override now(): void {
    const { nowMs } = this.world.clock;
    for (const { machine, liveEnds } of this.world.processes) {
      if (nowMs - machine.renumberedAtMs <= addressCheckMs) continue;
      const lost = liveEnds.find((end) => end.association.state !== 'closed' && !this.#isReachable(end));
      if (lost !== undefined)
        this.violated(`${lost.name} is ${lost.association.state}, and its machine has lost its addresses`);
    }
  }

  #isReachable({ association, process }: AssociationEnd): boolean {
    const { paths } = association.status();
    return paths.some(({ localAddress }) => process.machine.allAddresses.includes(localAddress));
  }
}
