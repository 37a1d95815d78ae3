import { sealMethod } from '../call-messages.ts';
import type { CallClientOptions } from './client-options.ts';
import { FairShare } from './fair-share.ts';
import { Outliers, answersInstantly, muchLonger } from './outliers.ts';
import type { ServerLink } from './server-link.ts';
import type { ServerLinks } from './server-links.ts';

/** A new connection younger than this shares a burst with ready servers that are busy. Otherwise the first to greet would get all of it. */
export const greetingMs = 250;
/** In a large pool, a server is compared with a sample of this many others that do not fail. */
const maxPeers = 11;
/** How many open calls weigh as much as one earlier call. Near the pool's capacity, taking turns makes shorter queues than chance does. */
const turnWeight = 0.3;

const nobody: ReadonlySet<number> = new Set();

/**
 * Compares the server that the policy proposes with its peers, the servers of the same rank, by what this client has seen of them.
 *
 * 1. If the proposed server is an outlier, because it fails or is slow, a normal peer gets the call.
 * 2. Otherwise a peer with fewer open and earlier calls gets it, but only up to an even share of all calls.
 */
export class ServerChoice {
  readonly #options: CallClientOptions;
  readonly #links: ServerLinks;
  readonly #shares = new FairShare<ServerLink>();
  /** The last word of any server. It stands for those that have not greeted. */
  #isInvited: boolean | undefined;

  constructor(options: CallClientOptions, links: ServerLinks) {
    this.#options = options;
    this.#links = links;
  }

  onReady({ welcome }: ServerLink): void {
    this.#isInvited = welcome?.compare === true;
  }

  /** @param giver has handed the session over. A server that fails looks idle to the others, so the session may have to stay. */
  choose(proposed: ServerLink, method: string, exclude: ReadonlySet<number>, giver?: ServerLink): ServerLink {
    const isInvited = proposed.welcome === undefined ? this.#isInvited : proposed.welcome.compare;
    const nowMs = this.#options.host.nowMs();
    // Only a further connection can tell whether this call has to wait.
    if (isInvited === undefined && !proposed.isReady && proposed.ageMs >= greetingMs)
      this.#peersOf(proposed, method, new Set(this.#links.usable.keys()), nowMs);
    if (isInvited !== true) return proposed;
    this.#shares.addCall(this.#links.ranking?.equalsOf(proposed.element.elementId).length ?? 1);
    const isUnbeatable = isIdleAndWell(proposed, method, nowMs) && this.#shares.hasRoom(proposed);
    const peers = isUnbeatable ? [] : this.#peersOf(proposed, method, exclude, nowMs);
    const peer =
      peers.length === 0 ? undefined : this.#betterPeer(proposed, peers, method, giver !== undefined);
    if (peer !== undefined) return peer;
    this.#shares.charge(proposed);
    return giver !== undefined && proposed.record.failsMoreThan(giver.record, nowMs) ? giver : proposed;
  }

  /** Where a session should go because its home keeps failing. */
  refugeFrom(home: ServerLink, method: string): ServerLink | undefined {
    if (home.welcome?.compare !== true) return undefined;
    const { host, selector, poolHandle } = this.#options;
    // A client whose sessions all have a home would not learn of new servers otherwise.
    selector.select(poolHandle, () => undefined, { exclude: nobody });
    const nowMs = host.nowMs();
    const peers = this.#peersOf(home, method, nobody, nowMs);
    const outliers = outliersAmong([home, ...peers], method, nowMs);
    return leastBusy(peers.filter(({ record }) => outliers.shouldFailOver(home.record, record)));
  }

  #betterPeer(
    proposed: ServerLink,
    peers: readonly ServerLink[],
    method: string,
    isHandover: boolean,
  ): ServerLink | undefined {
    const { record: own } = proposed;
    const outliers = outliersAmong([proposed, ...peers], method, this.#options.host.nowMs());
    const normal = peers.filter(({ record }) => outliers.isNoWorse(record, own));
    if (proposed.isOverdue) return leastBusy(normal) ?? leastBusy(peers);
    if (!proposed.isReady) {
      const maxCalls = proposed.ageMs >= greetingMs ? Infinity : proposed.sessions.size;
      return leastBusy(normal.filter(({ record }) => record.awaitedCalls <= maxCalls));
    }
    const replaces = ({ record }: ServerLink): boolean => outliers.shouldReplace(own, record);
    const replacement = leastBusy(normal.filter(replaces)) ?? leastBusy(peers.filter(replaces));
    // A handover is meant to give a new server more than an even share.
    return replacement ?? (isHandover ? undefined : this.#balance(proposed, peers, outliers));
  }

  /** Finds the least busy peer that is better than the proposed server, and has not had its share. */
  #balance(proposed: ServerLink, peers: readonly ServerLink[], outliers: Outliers): ServerLink | undefined {
    const { record: own } = proposed;
    const shares = this.#shares;
    const costOf = (link: ServerLink): number => link.record.awaitedCalls + turnWeight * shares.callsOf(link);
    const hasMoreLoad = (peer: ServerLink): boolean => this.#loadOf(peer) > this.#loadOf(proposed);
    const methods = proposed.welcome?.methods ?? [];
    const skipsWork = (peer: ServerLink): boolean =>
      outliers.mayBeUseless(own, peer.record) ||
      (hasMoreLoad(peer) && methods.some((method) => answersInstantly(own, peer.record, method)));
    const isBetter = (peer: ServerLink): boolean => {
      if (!shares.hasRoom(peer) || outliers.shouldReplace(peer.record, own)) return false;
      // A server that skips its work has an idle CPU, so the policy proposes it for more than its share.
      if (!shares.hasRoom(proposed) && skipsWork(peer)) return true;
      if (own.awaitedCalls === 0 || costOf(peer) >= costOf(proposed)) return false;
      // Taking turns only evens out chance. It must not undo the policy's preference for a lower load.
      return peer.record.awaitedCalls < own.awaitedCalls || !hasMoreLoad(peer);
    };
    const better = leastBusy(peers.filter(isBetter), costOf);
    if (better !== undefined) shares.charge(better);
    return better;
  }

  #loadOf({ element: { elementId } }: ServerLink): number {
    const policy = this.#links.ranking?.get(elementId)?.element.policy;
    return policy !== undefined && 'load' in policy ? policy.load : 0;
  }

  /** Ready servers that could take the call, from a random start. It connects to the first that it finds unconnected, for later calls. */
  #peersOf(link: ServerLink, method: string, exclude: ReadonlySet<number>, nowMs: number): ServerLink[] {
    const equals = this.#links.ranking?.equalsOf(link.element.elementId) ?? [];
    const first = this.#options.host.randomUint32() % equals.length;
    const peers: ServerLink[] = [];
    let workingPeers = 0;
    let connecting: ServerLink | undefined;
    for (let step = 0; step < equals.length && workingPeers < maxPeers; step++) {
      const element = equals[(first + step) % equals.length]?.element;
      if (element === undefined || exclude.has(element.elementId)) continue;
      const other = this.#links.usable.get(element.elementId);
      if (other === undefined) connecting ??= this.#links.linkTo(element);
      if (other?.welcome === undefined || other === link || other.isOverdue) continue;
      if (other.welcome.compare !== true) continue;
      if (method !== sealMethod && !other.welcome.methods.includes(method)) continue;
      peers.push(other);
      if (!other.record.failsMoreThan(undefined, nowMs)) workingPeers++;
    }
    // All fail. Otherwise the first to recover would get all calls until the others' penalties end.
    if (peers.length > 0 && workingPeers === 0 && link.record.failsMoreThan(undefined, nowMs))
      for (const { record } of [link, ...peers]) record.shortenPenalty(nowMs);
    return peers;
  }
}

function isIdleAndWell(link: ServerLink, method: string, nowMs: number): boolean {
  const { record } = link;
  if (record.awaitedCalls > 0 || !link.isReady || link.isOverdue || record.mayBeFailing) return false;
  return (record.latencyOf(method)?.expectedMs(nowMs) ?? 0) <= muchLonger.marginMs;
}

function outliersAmong(links: readonly ServerLink[], method: string, nowMs: number): Outliers {
  const records = links.map(({ record }) => record);
  return new Outliers(records, method, nowMs);
}

function leastBusy(
  links: readonly ServerLink[],
  costOf = (link: ServerLink): number => link.record.awaitedCalls,
): ServerLink | undefined {
  let least: ServerLink | undefined;
  for (const link of links) if (least === undefined || costOf(link) < costOf(least)) least = link;
  return least;
}
