import { sealMethod } from '../call-messages.ts';
import type { CallClientOptions } from './client-options.ts';
import type { ServerLink } from './server-link.ts';
import type { ServerLinks } from './server-links.ts';

/** A new connection younger than this shares a burst with ready servers that are busy. Otherwise the first to greet would get all of it. */
export const greetingMs = 250;
/** A server is slow beside another if it takes this many times as long, and the margin. Its open calls then weigh as much more. */
const slow = { factor: 3, marginMs: 20 };

const nobody: ReadonlySet<number> = new Set();

/**
 * Compares the server that the policy proposes with one other of the same rank, by what this client has seen of both (the power of two
 * choices). The proposal stands unless the other server is better.
 */
export class ServerChoice {
  readonly #options: CallClientOptions;
  readonly #links: ServerLinks;
  /** The last word of any server. It stands for those that have not greeted, or whose release does not say. */
  #isInvited: boolean | undefined;

  constructor(options: CallClientOptions, links: ServerLinks) {
    this.#options = options;
    this.#links = links;
  }

  onReady({ welcome }: ServerLink): void {
    this.#isInvited = welcome?.compare ?? this.#isInvited;
  }

  /** @param giver has handed the session over. A server that fails looks idle to the others, so the session may have to stay. */
  choose(proposed: ServerLink, method: string, exclude: ReadonlySet<number>, giver?: ServerLink): ServerLink {
    const isInvited = proposed.welcome?.compare ?? this.#isInvited;
    const nowMs = this.#options.host.nowMs();
    // Only a further connection can tell whether this call has to wait.
    if (isInvited === undefined && !proposed.isReady && proposed.ageMs >= greetingMs)
      this.#rivalOf(proposed, method, new Set(this.#links.usable.keys()), nowMs);
    if (isInvited !== true) return proposed;
    const { record } = proposed;
    const isIdle = record.awaitedCalls === 0 && record.latencyMs(method, nowMs) <= slow.marginMs;
    if (isIdle && proposed.isReady && !proposed.isOverdue && !record.mayBeFailing) return proposed;
    const rival = this.#rivalOf(proposed, method, exclude, nowMs);
    if (rival !== undefined && isBetter(rival, proposed, method, nowMs)) return rival;
    return giver !== undefined && record.failsMoreThan(giver.record, nowMs) ? giver : proposed;
  }

  /** Where a session should go because its home keeps failing. */
  refugeFrom(home: ServerLink, method: string): ServerLink | undefined {
    if (home.welcome === undefined || (home.welcome.compare ?? this.#isInvited) !== true) return undefined;
    const { host, selector, poolHandle } = this.#options;
    // A client whose sessions all have a home would not learn of new servers otherwise.
    selector.select(poolHandle, () => undefined, { exclude: nobody });
    const nowMs = host.nowMs();
    const rival = this.#rivalOf(home, method, nobody, nowMs);
    return rival !== undefined && home.record.failsMoreThan(rival.record, nowMs) ? rival : undefined;
  }

  /** Draws a ready server, if possible one that does not fail. It connects to the first that it finds unconnected, for later calls. */
  #rivalOf(
    link: ServerLink,
    method: string,
    exclude: ReadonlySet<number>,
    nowMs: number,
  ): ServerLink | undefined {
    const equals = this.#links.ranking?.equalsOf(link.element.elementId) ?? [];
    const first = this.#options.host.randomUint32() % equals.length;
    let failing: ServerLink | undefined;
    let connecting: ServerLink | undefined;
    for (let step = 0; step < equals.length; step++) {
      const element = equals[(first + step) % equals.length]?.element;
      if (element === undefined || exclude.has(element.elementId)) continue;
      const other = this.#links.usable.get(element.elementId);
      if (other === undefined) connecting ??= this.#links.linkTo(element);
      if (other?.welcome === undefined || other === link || other.isOverdue) continue;
      if (other.welcome.compare === false) continue;
      if (method !== sealMethod && !other.welcome.methods.includes(method)) continue;
      if (!other.record.failsMoreThan(undefined, nowMs)) return other;
      failing ??= other;
    }
    // All fail. Otherwise the first to recover would get all calls until the others' penalties end.
    if (failing !== undefined && link.record.failsMoreThan(undefined, nowMs))
      for (const { record } of [link, failing]) record.shortenPenalty(nowMs);
    return failing;
  }
}

function isBetter(
  { record: rival }: ServerLink,
  proposed: ServerLink,
  method: string,
  nowMs: number,
): boolean {
  const { record: own } = proposed;
  if (proposed.isOverdue || own.failsMoreThan(rival, nowMs)) return true;
  if (rival.failsMoreThan(own, nowMs)) return false;
  if (!proposed.isReady) return proposed.ageMs >= greetingMs || rival.awaitedCalls <= proposed.sessions.size;
  const ownMs = own.latencyMs(method, nowMs);
  // A server whose latency is unknown is worth one call at a time.
  const rivalMs = rival.latencyMs(method, nowMs) || (rival.awaitedCalls === 0 ? 0 : ownMs);
  return costOf(rival.awaitedCalls, rivalMs, ownMs || rivalMs) < costOf(own.awaitedCalls, ownMs, rivalMs);
}

function costOf(awaitedCalls: number, latencyMs: number, otherMs: number): number {
  return (awaitedCalls + 1) * (latencyMs > slow.factor * otherMs + slow.marginMs ? slow.factor : 1);
}
