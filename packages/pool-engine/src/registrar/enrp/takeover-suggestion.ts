import type { PoolHandle } from '@rserpool/wire';
import type { Element } from '../../handlespace/element.ts';
import type { RegistrarCore } from '../registrar-core.ts';
import type { Peer } from './peer.ts';

/**
 * Takeover suggestions (draft-dreibholz-rserpool-enrp-takeover, as in RSPLIB) spread elements over the registrars by
 * their identifiers. The registrar with the greatest (registrar id XOR element id) is the closest. The home of a new
 * element suggests the takeover to it, and it calls the element with the H bit. Off by default; peers without this
 * option ignore the T flag.
 */
export class TakeoverSuggestions {
  readonly #core: RegistrarCore;

  constructor(core: RegistrarCore) {
    this.#core = core;
  }

  /** An element has registered here for the first time. */
  elementRegistered(element: Element): void {
    const { elementId } = element;
    if (!this.#core.settings.takeoverSuggestions) return;
    let closest: Peer | undefined;
    let greatest = closeness(this.#core.id, elementId);
    for (const peer of this.#core.enrp.peers.all()) {
      const candidate = closeness(peer.id, elementId);
      if (peer.state !== 'active' || candidate <= greatest) continue;
      closest = peer;
      greatest = candidate;
    }
    if (closest !== undefined) this.#core.enrp.updates.suggestTakeover(closest, element);
  }

  /** A peer suggests that this registrar become the home of one of its elements. */
  suggested(peer: Peer, poolHandle: PoolHandle, elementId: number): void {
    const { handlespace, settings } = this.#core;
    const element = handlespace.find(poolHandle, elementId);
    if (!settings.takeoverSuggestions || element?.asapTransport === undefined) return;
    if (element.homeRegistrarId !== peer.id) return;
    const link = this.#core.asap.links.open(element.asapTransport);
    const { keepAliveTimeoutMs: timeoutMs } = settings.timers;
    this.#core.asap.inquiries.ask(link, { poolHandle, elementId, home: true, timeoutMs }, (answered) => {
      const isThere = handlespace.find(poolHandle, elementId) === element;
      if (answered && isThere && element.homeRegistrarId !== this.#core.id) {
        this.#core.changes.claim(element);
        this.#core.asap.monitor.confirmed(element, link);
      }
      this.#core.asap.links.closeIdle(link);
    });
  }
}

/** Unsigned. */
function closeness(registrarId: number, elementId: number): number {
  return (registrarId ^ elementId) >>> 0;
}
