import { isSameAddress } from '../sessions/address.ts';
import type { SipServer } from '../sessions/call.ts';
import type { SessionCounts } from '../sessions/session-counts.ts';
import type { Health } from './server-health.ts';
import { withoutLoad } from './server-pool.ts';
import type { ServerPool } from './server-pool.ts';
import { ServerProbe } from './server-probes.ts';
import type { ServerProbeOptions } from './server-probes.ts';

/** The servers that a dispatcher deals with, and how they are. */
export class Servers {
  readonly pool: ServerPool;
  readonly #options: ServerProbeOptions;
  readonly #probes = new Map<number, ServerProbe>();
  /** How each server was when it was last in the pool. A restart takes a server out of the pool, as a drain does. */
  readonly #lastHealth = new WeakMap<ServerProbe, Health>();
  #known: readonly SipServer[] = [];

  constructor(pool: ServerPool, options: ServerProbeOptions) {
    this.pool = pool;
    this.#options = options;
  }

  /** Those of the pool, then those that have left it and still have sessions. */
  get known(): readonly SipServer[] {
    return this.#known;
  }

  get probes(): readonly ServerProbe[] {
    return [...this.#probes.values()];
  }

  healthOf(elementId: number): Health {
    return this.#probes.get(elementId)?.health ?? 'up';
  }

  probeOf(elementId: number): ServerProbe | undefined {
    return this.#probes.get(elementId);
  }

  /**
   * The servers for a request that has lost one: those that have answered a probe since. Otherwise a server that has died together with
   * the first would be a second loss.
   */
  async afterLoss(): Promise<readonly SipServer[]> {
    const servers = await this.forCall();
    const signs = await Promise.all(
      servers.map(async ({ elementId }) => this.probeOf(elementId)?.showsLife()),
    );
    const alive = servers.filter((_, index) => signs[index] === true);
    return alive.length > 0 ? alive : this.forCall();
  }

  /** The servers for a new call, the best first. If none is up, one that is silent for a moment is better than none. */
  async forCall(): Promise<readonly SipServer[]> {
    const servers = await this.pool.select();
    for (const server of servers) this.#watch(server); // it may have joined since the last update
    const up = servers.filter(({ elementId }) => this.healthOf(elementId) === 'up');
    return up.length > 0
      ? up
      : servers.filter(({ elementId }) => ['silent', 'refusing'].includes(this.healthOf(elementId)));
  }

  /** Whether a server has left the pool in order, has no calls and registrations left, and another one can take its place. */
  isDrained(probe: ServerProbe, counts: SessionCounts): boolean {
    // A server gets another identifier when its `sara node` restarts.
    const isIt = (server: SipServer): boolean => isSameAddress(server, probe.server);
    const { servers } = this.pool;
    return (
      (this.#lastHealth.get(probe) ?? 'up') === 'up' &&
      !servers.some(isIt) &&
      servers.some(({ elementId }) => this.healthOf(elementId) === 'up') &&
      counts.servers.every((of) => !isIt(of.server) || of.ringing + of.talking + of.registration === 0)
    );
  }

  /** Call this each second. */
  update(counts: SessionCounts): void {
    const inPool = new Map(this.pool.servers.map((server) => [server.elementId, withoutLoad(server)]));
    const all = new Map(inPool);
    for (const { server } of counts.servers)
      if (!all.has(server.elementId)) all.set(server.elementId, server);
    for (const server of all.values()) this.#watch(server);
    for (const [elementId, probe] of this.#probes) {
      probe.state.isInPool = inPool.has(elementId);
      if (this.pool.servers.some((server) => isSameAddress(server, probe.server)))
        this.#lastHealth.set(probe, probe.state.health);
      if (all.has(elementId)) continue;
      probe.close();
      this.#probes.delete(elementId);
    }
    this.#known = [...all.values()];
    const idsOf = (matches: (probe: ServerProbe) => boolean): Set<number> =>
      new Set(this.probes.filter(matches).map(({ server }) => server.elementId));
    this.pool.probed(
      idsOf(({ state }) => state.isReached),
      idsOf(({ health }) => health !== 'up'),
    );
  }

  async close(): Promise<void> {
    await this.pool.close();
    for (const probe of this.#probes.values()) probe.close();
    this.#probes.clear();
  }

  #watch(server: SipServer): void {
    const probe = this.#probes.get(server.elementId);
    if (isSameAddress(probe?.server, server)) return;
    probe?.close();
    this.#probes.set(server.elementId, new ServerProbe(server, this.#options));
    this.#known = [server, ...this.#known];
  }
}
