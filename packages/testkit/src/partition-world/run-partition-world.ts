import { PoolWorld } from '@rserpool/virtual-network';
import type {
  ElementProcessOptions,
  RegistrarProcess,
  UserProcess,
  WorldObserver,
} from '@rserpool/virtual-network';
import { ReachableServers } from '../invariants/reachable-servers.ts';
import { servingElements } from '../invariants/views.ts';
import { clientKinds, pool, statelessCalls } from './partition-clients.ts';
import type { PartitionClient, Use } from './partition-clients.ts';
import { clients, cutsText, partitionPlan } from './partition-plan.ts';
import type { Cut, PartitionPlan } from './partition-plan.ts';

export interface PartitionWorldResult {
  readonly counts: {
    /** Uses of the pool that had to succeed, and have. */
    readonly checked: number;
    /** Uses that have failed while the client had no server in reach. */
    readonly excused: number;
  };
  /** The same for two runs that were alike. */
  readonly digest: string;
}

/** A request that is made this long after the last change of the network, and after a server has come into reach, must succeed. */
const boundMs = 15_000;
/** Longer than the 90 s for which clients keep the servers of an earlier registrar, and a request's timeout after that. */
const holdMs = 150_000;
const pauseMs = 3_000;
/** A server that can reach a registrar is in its pool again after this time. */
const returnMs = 30_000;

/**
 * Holds sets of cut links, and checks that a client is served whenever it can reach a server to which it is still connected, or that any
 * registrar in its reach lists. All timeouts are the library's defaults. At the end, every server must return to its pool.
 * @throws WorldViolation when a promise is broken
 */
export function runPartitionWorld(
  seed: number,
  observer?: (world: PoolWorld) => WorldObserver,
): PartitionWorldResult {
  const run = new PartitionWorld(seed, partitionPlan(seed), observer);
  return run.run();
}

class PartitionWorld {
  readonly #plan: PartitionPlan;
  readonly #world: PoolWorld;
  readonly #reachable: ReachableServers;
  readonly #counts = { checked: 0, excused: 0 };
  #cuts: readonly Cut[] = [];
  #changedAtMs = 0;

  constructor(seed: number, plan: PartitionPlan, observer?: (world: PoolWorld) => WorldObserver) {
    // As over TCP, an attempt to connect to a silent host outlasts the timeout of `openSession`.
    const network = { failureDetectionMs: 4_000, connectTimeoutMs: 10_000 };
    this.#plan = plan;
    this.#world = new PoolWorld({ seed, fidelity: plan.fidelity, network });
    this.#reachable = new ReachableServers(this.#world);
    this.#world.observers.push(this.#reachable, ...(observer ? [observer(this.#world)] : []));
  }

  run(): PartitionWorldResult {
    const { clock } = this.#world;
    this.#start();
    for (const cuts of this.#plan.partitions) {
      this.#setCuts(cuts);
      clock.runFor(holdMs);
    }
    this.#setCuts([]);
    clock.runFor(returnMs);
    this.#checkReturn();
    if (this.#plan.hasPolicyConflict) {
      this.#rejectServers();
      clock.runFor(returnMs);
      this.#checkReturn();
    }
    return { counts: this.#counts, digest: JSON.stringify([this.#counts, clock.eventsRun]) };
  }

  #start(): void {
    const world = this.#world;
    const { registrars, servers, api } = this.#plan;
    for (const name of registrars) this.#startRegistrar(name);
    world.clock.runFor(5_000);
    for (const { name, home, policy } of servers)
      this.#startAt(name, home, () => world.startElement(name, { ...this.#serverOptions(), policy }));
    for (const [index, kind] of clientKinds[api].entries()) {
      const name = `u${index + 1}`;
      const options = { ...kind.options, registrars, hearsAnnounces: false, requestTimeoutMs: 2_000 };
      const user = this.#startAt(name, 'r1', () => world.startUser(name, options));
      const client = kind.start(user);
      for (const use of client.uses) this.#keepUsing(user, client, use);
    }
    world.clock.runFor(5_000);
  }

  #startRegistrar(name: string): void {
    const world = this.#world;
    const { registrars } = this.#plan;
    world.startRegistrar(name, { registrarId: registrars.indexOf(name) + 1, peers: registrars });
    const byNode = new Map<unknown, RegistrarProcess>(
      world.registrars().map((registrar) => [registrar.node, registrar]),
    );
    world.clock.afterEvent = (owner) => {
      const registrar = byNode.get(owner);
      if (registrar !== undefined) this.#reachable.afterRegistrarEvent(registrar);
    };
  }

  /** Starts a process while it can reach only one registrar, which so becomes its home. */
  #startAt<P>(name: string, home: string, start: () => P): P {
    const others = this.#plan.registrars.filter((registrar) => registrar !== home);
    for (const other of others) this.#world.cut(name, other);
    const process = start();
    this.#world.clock.runFor(200);
    for (const other of others) this.#world.heal(name, other);
    return process;
  }

  #serverOptions(): ElementProcessOptions {
    const options = { pool, registrars: this.#plan.registrars, hearsAnnounces: false };
    if (this.#plan.api === 'sessions') return options;
    const hasPriorities = this.#plan.servers.some(({ policy }) => policy.name === 'priority');
    return { ...options, service: statelessCalls(this.#world, !hasPriorities) };
  }

  #setCuts(cuts: readonly Cut[]): void {
    const world = this.#world;
    const hostsOf = (name: string): string[] =>
      name === clients ? world.users().map((user) => user.name) : [name];
    const apply = (action: 'cut' | 'heal', { from, to, oneWay }: Cut): void => {
      for (const source of hostsOf(from))
        for (const target of hostsOf(to)) world[action](source, target, { oneWay });
    };
    for (const cut of this.#cuts) apply('heal', cut);
    for (const cut of cuts) apply('cut', cut);
    this.#cuts = cuts;
    this.#changedAtMs = world.clock.nowMs;
  }

  #keepUsing(user: UserProcess, client: PartitionClient, use: Use): void {
    const { clock } = this.#world;
    const beganAtMs = clock.nowMs;
    const connected = client.connectedTo();
    use((failure) => {
      const server = servingElements(this.#world).find((element) => {
        const connectedSinceMs = connected.includes(element.elementId) ? -Infinity : Infinity;
        const sinceMs = Math.max(this.#changedAtMs, this.#reachable.sinceMs(user, element, connectedSinceMs));
        return sinceMs + boundMs <= beganAtMs;
      });
      if (server !== undefined && failure !== undefined) {
        const what = `${user.name}: ${failure}, although ${server.name} was in reach; cut: ${cutsText(this.#cuts)}`;
        this.#world.violation('served-when-reachable', what);
      }
      if (server !== undefined) this.#counts.checked++;
      else if (failure !== undefined) this.#counts.excused++;
      user.host.setTimer(pauseMs, () => this.#keepUsing(user, client, use));
    });
  }

  /** As in a deploy that changes the pool's policy, and is rolled back. */
  #rejectServers(): void {
    const world = this.#world;
    const { registrars, servers } = this.#plan;
    this.#setCuts(servers.flatMap(({ name }) => registrars.map((to) => ({ from: name, to, oneWay: false }))));
    for (const name of registrars) world.kill(name);
    for (const name of registrars) this.#startRegistrar(name);
    const newcomer = world.startElement('newcomer', { ...this.#serverOptions(), policy: { name: 'random' } });
    world.clock.runFor(10_000);
    this.#setCuts([]);
    world.clock.runFor(20_000);
    newcomer.drain();
  }

  #checkReturn(): void {
    for (const { name, elementId } of servingElements(this.#world)) {
      const isListed = this.#world
        .registrars()
        .some(({ engine }) => engine.handlespace.find(pool, elementId));
      if (!isListed) this.#world.violation('servers-return', `no registrar lists ${name}`);
    }
  }
}
