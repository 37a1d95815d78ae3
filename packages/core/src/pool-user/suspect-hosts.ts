import type { IpAddress } from '@rserpool/wire';
import type { ElementFailure, OpenConnection } from '../session/element-failure.ts';

/**
 * A refusal counts against its host only this long, since another try there costs just a round trip. That is enough to lead a search past a
 * crowd of servers that do not exist.
 */
const refusalCountsMs = 1_000;
/** Beyond this many addresses, those without an open connection are forgotten. */
const maxAddresses = 4_096;

/** A failure of a server, with its place and time. */
export interface ServerFailure extends ElementFailure {
  readonly addresses: readonly IpAddress[];
  readonly atMs: number;
}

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
        if (twice.has(address) || this.#isAliveDespite(failure, address, failures)) continue;
        (once.has(address) ? twice : once).add(address);
      }
    }
    return twice;
  }

  #isAliveDespite(
    failure: ServerFailure,
    address: IpAddress,
    failures: ReadonlyMap<Key, ServerFailure>,
  ): boolean {
    const signs = this.#signs.get(address);
    if (signs === undefined) return false;
    // Only the second half of the silence counts, because packets may have been under way at its start.
    const hasAcceptedSince = signs.connectedAtMs > failure.atMs - failure.silentMs / 2;
    // Servers that accept and then reset must not vouch for each other.
    if (hasAcceptedSince && failure.cause !== 'refused') return true;
    // A firewall can drop new connections, and keep the open ones.
    if (failure.cause === 'connect-timeout') return false;
    for (const { server, connection } of signs.connections) {
      const isAnswering = failure.cause === 'refused' || connection.isPeerOverdue === false;
      if (isAnswering && !failures.has(server)) return true;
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
