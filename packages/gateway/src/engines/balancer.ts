import { defaultRegistrarLimits } from '@rserpool/core';
import type { Host, PolicyDefinition, PolicyOrder, PolicyRegistry, Timer } from '@rserpool/core';
import type { Policy } from '@rserpool/wire';
import { toWirePolicy } from 'rserpool';
import { priorityOf, type Server } from './server.ts';

/** A server that could not be reached is the last choice for this long; twice as long each time. */
const penaltyMs = { first: 1_000, max: 16_000 };
/** Servers look for a lost registrar at least once a minute, so a restarted one knows them after this time. */
const confirmationMs = 90_000;

/**
 * - listed: the registrar names it.
 * - unconfirmed: only an earlier registrar did. The present one may have just restarted, with no servers.
 * - draining: it has left the pool, and its connections may finish.
 */
type Standing = 'listed' | 'unconfirmed' | 'draining';

interface Member {
  server: Server;
  standing: Standing;
  /** Ends a standing other than 'listed'. */
  deadline?: Timer;
  penalty?: Timer | undefined;
  failures: number;
  /** Its place in the policy's order, while it is listed and has no penalty. */
  turn?: Turn | undefined;
  readonly connections: Set<() => void>;
}

interface Turn {
  readonly slot: number;
  readonly member: Member;
  readonly order: PolicyOrder<Turn>;
  elementId: number;
  policy: Policy;
  distanceMs: number;
  degradationCounter: number;
}

const none: ReadonlySet<string> = new Set();

/**
 * Selects among the last known servers of one pool, with the registrars' own policy code. Unlike a pool
 * user's cache it never expires, and it knows which connections a leaving server still has.
 */
export class Balancer {
  readonly #host: Host;
  readonly #policies: PolicyRegistry;
  readonly #drainMs: number;
  readonly #members = new Map<string, Member>();
  readonly #freeSlots: number[] = [];
  #slotCount = 0;
  #definition: PolicyDefinition | undefined;
  /** Of the preferred servers, and of the fallbacks. */
  #orders: readonly PolicyOrder<Turn>[] = [];
  #isNewRegistrar = false;
  #lastResorts = 0;

  /** @param drainMs how long connections outlive their server's membership */
  constructor(host: Host, policies: PolicyRegistry, drainMs: number) {
    this.#host = host;
    this.#policies = policies;
    this.#drainMs = drainMs;
  }

  /** The servers to tell clients about. */
  get servers(): Server[] {
    const listed = this.#with('listed');
    return listed.length > 0 ? listed : this.#with('unconfirmed');
  }

  /** The next list comes from another registrar, or from one that has restarted. */
  registrarChanged(): void {
    this.#isNewRegistrar = true;
  }

  /** Gives up all servers, also as a last resort, until they are listed again. */
  drainAll(): void {
    for (const member of this.#members.values())
      if (member.standing !== 'draining') this.#stand(member, 'draining');
  }

  /** Takes a registrar's list. Servers that stay keep their turn. */
  update(servers: readonly Server[]): void {
    const addresses = new Set(servers.map(({ address }) => address));
    for (const [address, member] of this.#members) {
      if (addresses.has(address) || member.standing !== 'listed') continue;
      // A full list is only a part of the pool, so a missing server need not have left.
      if (servers.length >= defaultRegistrarLimits.resolutionItems) member.connections.clear();
      this.#stand(member, this.#isNewRegistrar ? 'unconfirmed' : 'draining');
    }
    this.#isNewRegistrar = false;
    if (servers[0] !== undefined) this.#usePolicy(servers[0].policy);
    for (const server of servers) {
      const known = this.#members.get(server.address);
      const member: Member = known ?? { server, standing: 'listed', failures: 0, connections: new Set() };
      this.#members.set(server.address, member);
      member.server = server;
      this.#stand(member, 'listed');
    }
  }

  /**
   * One server by the pool's policy. Failed and unconfirmed ones come only when there is no other.
   * @param exclude addresses
   */
  select(exclude = none): Server | undefined {
    for (const order of this.#orders) {
      for (const { member } of order.select(exclude.size + 1, 1))
        if (!exclude.has(member.server.address)) return member.server;
    }
    const others = [...this.#with('listed'), ...this.#with('unconfirmed')].filter(
      ({ address }) => !exclude.has(address),
    );
    const best = Math.max(...others.map(priorityOf));
    const equals = others.filter((server) => priorityOf(server) === best);
    return equals[this.#lastResorts++ % equals.length];
  }

  /** The server could not be reached. @returns whether that is news */
  failed({ address }: Server): boolean {
    const member = this.#members.get(address);
    if (member === undefined || member.penalty !== undefined) return false;
    const delayMs = Math.min(penaltyMs.max, penaltyMs.first * 2 ** member.failures++);
    member.penalty = this.#host.setTimer(delayMs, () => this.#pardon(member));
    this.#place(member);
    return true;
  }

  reached({ address }: Server): void {
    const member = this.#members.get(address);
    if (member === undefined || member.failures === 0) return;
    member.failures = 0;
    this.#pardon(member);
  }

  /**
   * Notes a connection, to `cut` it if it is still open when its server has drained.
   * @returns to be called when the connection has ended
   */
  attach({ address }: Server, cut: () => void): () => void {
    const connections = this.#members.get(address)?.connections.add(cut);
    return () => connections?.delete(cut);
  }

  close(): void {
    for (const member of this.#members.values()) this.#forget(member);
  }

  #with(wanted: Standing): Server[] {
    const members = [...this.#members.values()];
    return members.filter(({ standing }) => standing === wanted).map(({ server }) => server);
  }

  #stand(member: Member, standing: Standing): void {
    member.standing = standing;
    member.deadline?.cancel();
    if (standing === 'unconfirmed') {
      member.deadline = this.#host.setTimer(confirmationMs, () => this.#stand(member, 'draining'));
    } else if (standing === 'draining') {
      member.deadline = this.#host.setTimer(this.#drainMs, () => {
        this.#forget(member);
        for (const cut of member.connections) cut();
      });
    }
    this.#place(member);
  }

  #pardon(member: Member): void {
    member.penalty?.cancel();
    member.penalty = undefined;
    this.#place(member);
  }

  #forget(member: Member): void {
    member.deadline?.cancel();
    member.penalty?.cancel();
    this.#leaveOrder(member);
    this.#members.delete(member.server.address);
  }

  /** A pool that was empty can come back with another policy. Unknown ones count as round robin. */
  #usePolicy(policy: Policy): void {
    const definition = this.#policies.find(policy) ?? this.#policies.find({ name: 'round-robin' });
    if (definition === this.#definition) return;
    for (const member of this.#members.values()) this.#leaveOrder(member);
    this.#definition = definition;
    this.#orders = definition ? [definition.createOrder(this.#host), definition.createOrder(this.#host)] : [];
  }

  #place(member: Member): void {
    const { elementId, policy, isFallback } = member.server;
    const isUsable = member.standing === 'listed' && member.penalty === undefined;
    const order = isUsable ? this.#orders[Number(isFallback)] : undefined;
    if (order !== member.turn?.order) this.#leaveOrder(member);
    if (order === undefined) return;
    const distanceMs = 'distanceMs' in policy ? policy.distanceMs : 0;
    const values = { elementId, policy: toWirePolicy(policy), distanceMs, degradationCounter: 0 };
    if (member.turn === undefined) {
      member.turn = { ...values, member, order, slot: this.#freeSlots.pop() ?? this.#slotCount++ };
      order.add(member.turn);
    } else order.update(Object.assign(member.turn, values));
  }

  #leaveOrder(member: Member): void {
    if (member.turn === undefined) return;
    member.turn.order.remove(member.turn);
    this.#freeSlots.push(member.turn.slot);
    member.turn = undefined;
  }
}
