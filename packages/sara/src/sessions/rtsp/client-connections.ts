import type { Timer } from '@rserpool/core';
import { addressText } from '../address.ts';
import type { Address } from '../address.ts';
import { plainSession } from '../call.ts';
import type { Call } from '../call.ts';
import type { CallTable } from '../call-table.ts';
import type { DispatcherHost } from '../protocol.ts';
import { inSlices } from '../slices.ts';

/**
 * Pauses between the attempts to reset a connection, 30 s in all. Nothing confirms a reset, a packet may be lost, and a router may send to
 * the former dispatcher for a while. Linux answers only one attempt in 500 ms.
 */
const resetPausesMs = [1_000, 1_000, 1_000, 2_000, 3_000, 7_000, 15_000];
const idPrefix = 'connection ';

/** The two ends of a client's TCP connection. */
export interface ConnectionEnds {
  readonly client: Address;
  /** The dispatcher's address to which the client has connected. */
  readonly own: Address;
}

/** Makes one attempt to reset connections that this host does not have. */
export type ResetAttempt = (connections: readonly ConnectionEnds[]) => void;

/**
 * Lists the TCP connections of clients in the table that both dispatchers share, and resets those that are stale: listed, but not open in
 * the process that serves. A player sends nothing on its connection for a long time, so it would not notice that the other end has gone.
 *
 * A stale connection stays listed until the last attempt, so that a further takeover resets it too.
 */
export class ClientConnections {
  readonly #host: DispatcherHost;
  readonly #copies: CallTable;
  readonly #isSpared: (client: Address) => boolean;
  /** IDs of the connections that this process has. */
  readonly #open = new Set<string>();
  /** Set while this dispatcher listens. */
  #attempt: ResetAttempt | undefined;
  /** IDs of stale connections that wait for their first attempt. */
  readonly #found = new Set<string>();
  /** Entries whose attempts have begun. */
  #resetting = new WeakSet<Call>();
  readonly #timers = new Set<Timer>();

  /** @param isSpared whether a client's stale connection is left alone for now */
  constructor(host: DispatcherHost, copies: CallTable, isSpared: (client: Address) => boolean) {
    this.#isSpared = isSpared;
    this.#host = host;
    this.#copies = copies;
  }

  onOpen({ client, own }: ConnectionEnds): void {
    const id = idOf(client);
    this.#open.add(id);
    this.#copies.put(plainSession(id, client, { ...own, elementId: 0 }, this.#host.dateMs()));
  }

  /** A dispatcher that has yielded may have lost the address or its network. So the client may not have been told, and the entry stays. */
  onClosed(client: Address): void {
    this.#open.delete(idOf(client));
    if (this.#host.isActive()) this.#copies.remove(idOf(client));
  }

  /** This dispatcher has the address, and listens. */
  startResets(attempt: ResetAttempt): void {
    this.#attempt = attempt;
    for (const { client } of this.#copies.live().filter(isConnectionEntry)) this.resetIfStale(client);
  }

  stopResets(): void {
    this.#attempt = undefined;
    this.#found.clear();
    this.#resetting = new WeakSet();
    for (const timer of this.#timers) timer.cancel();
    this.#timers.clear();
  }

  /** Connections that are found in one turn of the event loop share their attempts. */
  resetIfStale(client: Address): void {
    if (this.#attempt === undefined) return;
    if (this.#found.size === 0) this.#after(0, () => this.#resetFound());
    this.#found.add(idOf(client));
  }

  #resetFound(): void {
    const stale = [...this.#found]
      .flatMap((id) => (this.#open.has(id) ? [] : (this.#copies.get(id) ?? [])))
      .filter((entry) => !this.#resetting.has(entry) && !this.#isSpared(entry.client));
    for (const entry of stale) this.#resetting.add(entry);
    this.#found.clear();
    if (stale.length === 0) return;
    this.#host.log('info', 'resets RTSP connections that it cannot continue', { connections: stale.length });
    this.#reset(stale, resetPausesMs);
  }

  #reset(entries: readonly Call[], [pauseMs, ...laterPausesMs]: readonly number[]): void {
    // A client that connects again from the same port gets a new entry.
    const isStale = (entry: Call): boolean => this.#host.isActive() && this.#copies.get(entry.id) === entry;
    const stale = entries.filter(isStale);
    if (stale.length === 0) return;
    this.#attempt?.(stale.map(({ client, server: { host, port } }) => ({ client, own: { host, port } })));
    if (pauseMs !== undefined) this.#after(pauseMs, () => this.#reset(stale, laterPausesMs));
    else inSlices(this.#host, stale, (entry) => isStale(entry) && this.#copies.remove(entry.id));
  }

  #after(waitMs: number, task: () => void): void {
    const timer = this.#host.setTimer(waitMs, () => {
      this.#timers.delete(timer);
      task();
    });
    this.#timers.add(timer);
  }
}

export function isConnectionEntry({ id }: Call): boolean {
  return id.startsWith(idPrefix);
}

function idOf(client: Address): string {
  return idPrefix + addressText(client);
}
