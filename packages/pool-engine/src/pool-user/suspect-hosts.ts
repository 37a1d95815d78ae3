import type { IpAddress } from '@rserpool/wire';
import type { ElementFailure, OpenConnection } from '../session/search/element-failure.ts';

/**
 * A refusal counts against its host only this long, since another try there costs just a round trip. That is enough to lead a search past a
 * crowd of servers that do not exist.
 */
const refusalCountsMs = 1_000;
/** Beyond this many addresses, those without an open connection are forgotten. */
const maxAddresses = 4_096;

/** A failure of a server, with its place and time. */
export type ServerFailure = ElementFailure & {
  readonly addresses: readonly IpAddress[];
  readonly atMs: number;
};

interface SignsOfLife<Key> {
  /** When the last connection to any server at the address came up. */
  connectedAtMs: number;
  readonly connections: Set<{ readonly server: Key; readonly connection: OpenConnection }>;
}

/**
 * Decides whether failures of servers are failures of their host. An address is suspect while two failures count against it. Its other
 * servers are then a late choice, so that a client does not wait for each of them in turn.
 */
export class SuspectHosts<Key> {
  readonly #signs = new Map<IpAddress, SignsOfLife<Key>>();

  /** @returns to be called when the connection has ended */
  noteConnection(
    server: Key,
    addresses: readonly IpAddress[],
    connection: OpenConnection,
    nowMs: number,
  ): () => void {
    const entry = { server, connection };
    for (const address of addresses) {
      const signs = this.#signs.get(address) ?? this.#add(address);
      signs.connectedAtMs = nowMs;
      signs.connections.add(entry);
    }
    return () => {
      for (const address of addresses) this.#signs.get(address)?.connections.delete(entry);
    };
  }

  /** @param failures the last failure of each server that is still avoided */
  find(failures: ReadonlyMap<Key, ServerFailure>, nowMs: number): Set<IpAddress> {
    const once = new Set<IpAddress>();
    const twice = new Set<IpAddress>();
    for (const failure of failures.values()) {
      if (failure.cause === 'refused' && nowMs - failure.atMs >= refusalCountsMs) continue;
      for (const address of failure.addresses) {
        if (twice.has(address) || this.#isAliveDespite(failure, address, failures, nowMs)) continue;
        (once.has(address) ? twice : once).add(address);
      }
    }
    return twice;
  }

  #isAliveDespite(
    failure: ServerFailure,
    address: IpAddress,
    failures: ReadonlyMap<Key, ServerFailure>,
    nowMs: number,
  ): boolean {
    const signs = this.#signs.get(address);
    if (signs === undefined || failure.cause === 'unexplained') return false;
    // A firewall can drop new connections, and keep the open ones. Packets may still have been under way in the first half of the wait.
    if (failure.cause === 'connect-timeout') return signs.connectedAtMs > failure.atMs - failure.waitedMs / 2;
    if (failure.cause === 'silence' && signs.connectedAtMs > failure.atMs) return true;
    for (const { server, connection } of signs.connections) {
      if (failures.has(server)) continue;
      // An idle connection to a dead host stays open for a while, so only a later packet disproves silence.
      const heardAtMs = nowMs - (connection.peerSilenceMs ?? Infinity);
      if (failure.cause === 'refused' || heardAtMs > failure.atMs) return true;
    }
    return false;
  }

  #add(address: IpAddress): SignsOfLife<Key> {
    if (this.#signs.size >= maxAddresses) {
      for (const [known, { connections }] of this.#signs)
        if (connections.size === 0) this.#signs.delete(known);
    }
    const signs: SignsOfLife<Key> = { connectedAtMs: -Infinity, connections: new Set() };
    this.#signs.set(address, signs);
    return signs;
  }
}
