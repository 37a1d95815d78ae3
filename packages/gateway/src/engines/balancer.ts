import { backOffMs, defaultRegistrarLimits, Picker } from '@rserpool/core';
import type { Candidate, Host, PolicyRegistry, Timer } from '@rserpool/core';
import { toWirePolicy } from 'rserpool';
import type { Server } from './server.ts';

/** How long a server that could not be reached is the last choice. */
const avoidMs = { min: 1_000, max: 16_000 };

/** What outlasts the lists of servers, for one address. */
interface Usage {
  /** Connects that have failed in a row. */
  failures: number;
  /** Each function cuts one connection. */
  readonly connections: Set<() => void>;
  /** Runs while the server is not in the pool, and cuts its connections. */
  drain: Timer | undefined;
}

interface ServerCandidate extends Candidate<string> {
  readonly server: Server;
}

const none: ReadonlySet<string> = new Set();

/** Picks among the servers of one pool by their addresses, and knows which connections a leaving server still has. */
export class Balancer {
  /** The servers to tell clients about, in a stable order. The unconfirmed ones count only if none is listed. */
  servers: Server[] = [];
  readonly #host: Host;
  readonly #drainMs: number;
  readonly #picker: Picker<string, ServerCandidate>;
  readonly #usages = new Map<string, Usage>();
  #unconfirmed: readonly Server[] = [];

  /** @param drainMs how long connections outlive their server's membership */
  constructor(host: Host, policies: PolicyRegistry, drainMs: number) {
    this.#host = host;
    this.#drainMs = drainMs;
    this.#picker = new Picker(host, policies);
  }

  /** Only a registrar can select as the pool's policy does. */
  get lacksPolicy(): boolean {
    return this.#picker.lacksPolicy;
  }

  /** Takes the pool user's view. @param isAnswer the next selection follows the order of `listed` */
  update(listed: readonly Server[], unconfirmed: readonly Server[] = [], isAnswer = false): void {
    const candidates = [...listed, ...unconfirmed].map((server, index) => ({
      server,
      key: server.address,
      elementId: server.elementId,
      policy: toWirePolicy(server.policy),
      isFallback: server.isFallback,
      isLastResort: index >= listed.length,
      addresses: [],
    }));
    this.#picker.update(candidates, candidates[0]?.policy ?? { name: 'round-robin' }, isAnswer);
    this.#unconfirmed = unconfirmed;
    this.servers = (listed.length > 0 ? listed : unconfirmed).toSorted(
      (one, other) => one.elementId - other.elementId,
    );
    const addresses = new Set(candidates.map(({ key }) => key));
    for (const address of addresses) {
      const usage = this.#usages.get(address) ?? { failures: 0, connections: new Set(), drain: undefined };
      this.#usages.set(address, usage);
      usage.drain?.cancel();
      usage.drain = undefined;
    }
    for (const [address, usage] of this.#usages) {
      if (addresses.has(address) || usage.drain !== undefined) continue;
      // A full list is only a part of the pool, so a missing server need not have left.
      if (listed.length >= defaultRegistrarLimits.resolutionItems) usage.connections.clear();
      usage.drain = this.#host.setTimer(this.#drainMs, () => {
        this.#usages.delete(address);
        for (const cut of usage.connections) cut();
      });
    }
  }

  /**
   * One server by the pool's policy. Unconfirmed and failed ones come only when there is no other.
   * @param exclude addresses
   */
  select(exclude = none): Server | undefined {
    return this.#picker.pick(exclude)?.server;
  }

  isUnconfirmed({ address }: Server): boolean {
    return this.#unconfirmed.some((server) => server.address === address);
  }

  /** The server could not be reached. @returns whether that is news */
  failed({ address }: Server): boolean {
    const usage = this.#usages.get(address);
    if (usage === undefined || this.#picker.isAvoided(address)) return false;
    this.#picker.avoid(address, backOffMs(avoidMs, usage.failures++));
    return true;
  }

  reached({ address }: Server): void {
    const usage = this.#usages.get(address);
    if (usage === undefined || usage.failures === 0) return;
    usage.failures = 0;
    this.#picker.avoid(address, 0);
  }

  /**
   * Notes a connection, to `cut` it if it is still open when its server has drained.
   * @returns to be called when the connection has ended
   */
  attach({ address }: Server, cut: () => void): () => void {
    const connections = this.#usages.get(address)?.connections.add(cut);
    return () => connections?.delete(cut);
  }

  close(): void {
    this.update([]);
    for (const { drain } of this.#usages.values()) drain?.cancel();
    this.#usages.clear();
  }
}
