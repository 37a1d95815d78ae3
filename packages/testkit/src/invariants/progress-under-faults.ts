import { poolUserDefaults, sessionDefaults } from '@rserpool/pool-engine';
import type { AsapMessage, MessageTransport } from '@rserpool/wire';
import type {
  ElementProcess,
  PoolWorld,
  ProcessChange,
  ProcessEvent,
  RegistrarProcess,
  UserProcess,
  WorldProcess,
} from '@rserpool/virtual-network';
import { Invariant } from './invariant.ts';
import type { WorldRules } from './invariant.ts';
import { ReachableServers } from './reachable-servers.ts';
import type { LedgerEntry, SessionLedger } from './session-ledger.ts';
import { servingElements } from './views.ts';

/** What answers told a user of one pool. */
interface Listing {
  /** By identifier of each element that the last answer listed: since when every answer has. */
  readonly sinceMs: Map<number, number>;
  /** When one came that the answer before had not listed: each may have to be tried. */
  readonly news: number[];
}

/** A reason why a session must make progress. */
interface Grant {
  readonly sinceMs: number;
  /** The longest wait for an answer that began at this time. */
  boundMs(waitsSinceMs: number): number;
}

/**
 * A session makes progress during faults, if its client can reach a serving server that does not send it away. There are two bounds:
 *
 * - One holds whatever the client was told: it is connected to the server, or can reach a registrar that lists it.
 * - A shorter one holds if the client has kept its home registrar, and every answer has listed the server.
 *
 * What happens to all others does not matter. Any answer is progress.
 */
export class ProgressUnderFaults extends Invariant {
  readonly name = 'progress-under-faults';
  readonly #ledger: SessionLedger;
  readonly #rules: WorldRules;
  readonly #reachable: ReachableServers;
  readonly #homeSinceMs = new WeakMap<WorldProcess, number>();
  readonly #listings = new WeakMap<WorldProcess, Map<string, Listing>>();
  /** By session and element: when the element last sent it away. */
  readonly #sentAwayMs = new WeakMap<LedgerEntry, Map<number, number>>();

  constructor(world: PoolWorld, ledger: SessionLedger, rules: WorldRules) {
    super(world);
    this.#ledger = ledger;
    this.#rules = rules;
    this.#reachable = new ReachableServers(world);
  }

  override onProcess(process: WorldProcess, change: ProcessChange): void {
    this.#reachable.onProcess(process, change);
  }

  override afterRegistrarEvent(registrar: RegistrarProcess): void {
    this.#reachable.afterRegistrarEvent(registrar);
  }

  override onEvent(by: WorldProcess, event: ProcessEvent): void {
    const { nowMs } = this.world.clock;
    if (event.type === 'home-found') this.#homeSinceMs.set(by, nowMs);
    if (event.type !== 'failover' || event.reason === 'lost' || event.reason === 'silent') return;
    const entry = this.#ledger.entry(by, event.session);
    const sentAway = this.#sentAwayMs.get(entry) ?? new Map<number, number>();
    this.#sentAwayMs.set(entry, sentAway.set(event.elementId, nowMs));
  }

  override onAsapReceived(by: WorldProcess, _from: MessageTransport, message: AsapMessage): void {
    if (message.type !== 'handle-resolution-response') return;
    const { nowMs } = this.world.clock;
    const ofUser = this.#listings.get(by) ?? new Map<string, Listing>();
    this.#listings.set(by, ofUser);
    const before = ofUser.get(message.poolHandle);
    const listing: Listing = { sinceMs: new Map(), news: before?.news ?? [] };
    ofUser.set(message.poolHandle, listing);
    for (const { elementId } of message.elements) {
      const sinceMs = before?.sinceMs.get(elementId);
      if (sinceMs === undefined) listing.news.push(nowMs);
      listing.sinceMs.set(elementId, sinceMs ?? nowMs);
    }
  }

  override now(): void {
    if (this.#rules.mangled) return;
    const serving = servingElements(this.world);
    for (const entry of this.#ledger.entries.values()) {
      if (!entry.user.alive || entry.open.size === 0) continue;
      const servers = serving.filter(({ options }) => options.pool === entry.pool);
      for (const element of servers) {
        this.#check(entry, element, this.#grantOfWorld(entry, element, servers.length));
        this.#check(entry, element, this.#grantOfAnswers(entry, element));
      }
    }
  }

  #check(entry: LedgerEntry, element: ElementProcess, grant: Grant | undefined): void {
    if (grant === undefined) return;
    const { open, pool, application, answeredMs } = entry;
    const [[request, askedMs] = [0, Infinity]] = open;
    const sentAwayMs = this.#sentAwayMs.get(entry)?.get(element.elementId) ?? -Infinity;
    const waitsSinceMs = Math.max(grant.sinceMs, sentAwayMs, askedMs, answeredMs);
    const waitedMs = this.world.clock.nowMs - waitsSinceMs;
    if (waitedMs <= grant.boundMs(waitsSinceMs)) return;
    this.violated(
      `request ${request} of ${application.lineage} (${pool}) waits, though ${element.name} was there for ${waitedMs.toFixed(0)} ms`,
    );
  }

  /** The client may have to try every server, and to look for a registrar. */
  #grantOfWorld(entry: LedgerEntry, element: ElementProcess, serverCount: number): Grant {
    const { user, pool } = entry;
    const connectedSinceMs = [...this.#ledger.entries.values()].flatMap((other) => {
      const isThere = other.application.session.state.element?.elementId === element.elementId;
      return other.user === user && other.pool === pool && isThere ? other.connectedMs : [];
    });
    const { huntTimeoutMs } = { ...poolUserDefaults, ...user.options };
    return {
      sinceMs: this.#reachable.sinceMs(user, element, Math.min(...connectedSinceMs)),
      boundMs: (waitsSinceMs) =>
        huntTimeoutMs + boundMs(user, entry.number, serverCount + this.#newsSince(entry, waitsSinceMs)),
    };
  }

  #grantOfAnswers(entry: LedgerEntry, element: ElementProcess): Grant | undefined {
    const { user, pool } = entry;
    const listing = this.#listings.get(user)?.get(pool);
    if (listing === undefined || user.engine.state.home === undefined) return undefined;
    return {
      sinceMs: Math.max(
        listing.sinceMs.get(element.elementId) ?? Infinity,
        this.#homeSinceMs.get(user) ?? Infinity,
        this.#reachable.linkedSinceMs(user, element),
      ),
      boundMs: (waitsSinceMs) =>
        boundMs(user, entry.number, listing.sinceMs.size + this.#newsSince(entry, waitsSinceMs)),
    };
  }

  #newsSince({ user, pool }: LedgerEntry, sinceMs: number): number {
    const news = this.#listings.get(user)?.get(pool)?.news ?? [];
    return news.filter((newsMs) => newsMs >= sinceMs).length;
  }
}

/** An element is lost or silent, a round of all others fails, and one of the wait between two rounds; by clocks that differ. */
function boundMs(user: UserProcess, session: number, toTry: number): number {
  const { requestTimeoutMs } = { ...poolUserDefaults, ...user.options };
  const { connectTimeoutMs, retryDelayMs, silenceTimeoutMs } = {
    ...sessionDefaults,
    ...user.optionsOf(session),
  };
  const { failureDetectionMs } = user.world.network;
  const roundMs = toTry * (connectTimeoutMs + requestTimeoutMs);
  return 1.02 * (failureDetectionMs + silenceTimeoutMs + roundMs + retryDelayMs.max) + 5_000;
}
