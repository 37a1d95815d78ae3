import { defaultRegistrarLimits } from '@rserpool/pool-engine';
import type {
  ElementProcess,
  PoolWorld,
  ProcessChange,
  RegistrarProcess,
  UserProcess,
  WorldObserver,
  WorldProcess,
} from '@rserpool/virtual-network';
import { changesOf, elementKey, workingRegistrars } from './views.ts';

interface Listings {
  readonly changes: number;
  /** By {@link elementKey}: since when the registrar has had the element without a break. */
  readonly sinceMs: ReadonlyMap<string, number>;
}

/**
 * Says since when a client has been able to reach a server. It reads only the world's links and the registrars' tables, never what
 * the client was told, so a wrong answer cannot excuse an outage.
 */
export class ReachableServers implements WorldObserver {
  readonly #world: PoolWorld;
  /** When a process started, or continued after it was suspended. */
  readonly #runningSinceMs = new WeakMap<WorldProcess, number>();
  readonly #listings = new WeakMap<RegistrarProcess, Listings>();

  constructor(world: PoolWorld) {
    this.#world = world;
  }

  onProcess(process: WorldProcess, change: ProcessChange): void {
    if (change === 'started' || change === 'resumed')
      this.#runningSinceMs.set(process, this.#world.clock.nowMs);
  }

  /** To be called after every event of a registrar. */
  afterRegistrarEvent(registrar: RegistrarProcess): void {
    const { handlespace, phase } = registrar.engine;
    const changes = changesOf(handlespace);
    const before = this.#listings.get(registrar);
    if (before?.changes === changes || phase !== 'serving') return;
    const limit = registrar.options.limits?.resolutionItems ?? defaultRegistrarLimits.resolutionItems;
    const sinceMs = new Map<string, number>();
    for (const pool of handlespace.pools()) {
      // No answer can list all servers of a larger pool.
      if (pool.size > limit) continue;
      for (const { elementId } of pool.elements()) {
        const key = elementKey(pool.handle, elementId);
        sinceMs.set(key, before?.sinceMs.get(key) ?? this.#world.clock.nowMs);
      }
    }
    this.#listings.set(registrar, { changes, sinceMs });
  }

  /**
   * Since when the client has been able to reach the server, and has either been connected to it or been able to reach a registrar
   * that lists it.
   * @param connectedSinceMs Infinity if the client has no connection to the server
   * @returns Infinity if that is not so now
   */
  sinceMs(user: UserProcess, element: ElementProcess, connectedSinceMs: number): number {
    const key = elementKey(element.options.pool, element.elementId);
    const listedSinceMs = workingRegistrars(this.#world).map((registrar) =>
      Math.max(
        this.#listings.get(registrar)?.sinceMs.get(key) ?? Infinity,
        this.linkedSinceMs(user, registrar),
      ),
    );
    return Math.max(this.linkedSinceMs(user, element), Math.min(connectedSinceMs, ...listedSinceMs));
  }

  /** Since when two processes have run, with no fault on any path between them; Infinity if there is one now. */
  linkedSinceMs(one: WorldProcess, other: WorldProcess): number {
    if (one.node.holding || other.node.holding) return Infinity;
    if (one.node.addresses.length === 0 || other.node.addresses.length === 0) return Infinity;
    let sinceMs = Math.max(
      this.#runningSinceMs.get(one) ?? Infinity,
      this.#runningSinceMs.get(other) ?? Infinity,
    );
    for (const near of one.node.addresses) {
      for (const far of other.node.addresses) {
        const link = this.#world.network.link(near, far);
        if (link.isCut || !link.isPlain) return Infinity;
        sinceMs = Math.max(sinceMs, link.changedAtMs);
      }
    }
    return sinceMs;
  }
}
