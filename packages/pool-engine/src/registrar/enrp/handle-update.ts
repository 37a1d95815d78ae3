import type { HandleUpdate, PoolElementParameter } from '@rserpool/wire';
import type { Element } from '../../handlespace/element.ts';
import { isInService } from '../../handlespace/pool.ts';
import type { RegistrarCore } from '../registrar-core.ts';
import type { Peer } from './peer.ts';

/**
 * Tells the peers about changes of own elements, and handles their updates (RFC 5353 section 3.3). A registrar may
 * speak only for its own elements. Updates that remove other elements, or give them away, are ignored.
 */
export class HandleUpdates {
  readonly #core: RegistrarCore;

  constructor(core: RegistrarCore) {
    this.#core = core;
  }

  /** Tells the peers about a new or changed element of this registrar (RFC 5353 section 3.3.1). */
  add(element: Element): void {
    this.#broadcast('add', element);
  }

  /** Tells the peers that an element of this registrar is gone (RFC 5353 section 3.3.2). */
  delete(element: Element, isLost: boolean): void {
    this.#broadcast('delete', element, isLost);
  }

  /**
   * An element has come here and left the service at once. Other implementations get that as a deletion, which they accept only from its home.
   * @param before the element as its last home had it
   */
  claimFirst(element: Element, before: PoolElementParameter): void {
    const update = {
      ...this.#update('add', element, false),
      element: { ...before, homeRegistrarId: this.#core.id },
    };
    for (const peer of this.#core.enrp.peers.all())
      if (element.pool.isForRsplib || !peer.isRsplib) this.#core.enrp.peers.send(peer, update);
  }

  /** Tells one peer about an own element that is out of service, in a way that keeps the peer from selecting it. */
  tell(peer: Peer, element: Element): void {
    this.#core.enrp.peers.send(peer, this.#update(peer.skipsDescriptions ? 'delete' : 'add', element, false));
  }

  /** Repeats the addition with the T flag, which asks whether `peer` would be a better home. */
  suggestTakeover(peer: Peer, element: Element): void {
    this.#core.statistics.updatesSent++;
    this.#core.enrp.peers.send(peer, this.#update('add', element, true));
  }

  /** @returns whether the update was about one of the peer's own elements */
  received(peer: Peer, message: HandleUpdate): boolean {
    const { handlespace, statistics } = this.#core;
    const { action, poolHandle, element: parameter } = message;
    statistics.updatesReceived++;
    const element = handlespace.find(poolHandle, parameter.elementId);
    const isAllowed = action === 'add' || element === undefined || element.homeRegistrarId === peer.id;
    if (parameter.homeRegistrarId !== peer.id || !isAllowed) {
      statistics.updatesIgnored++;
      // The peer has wrong data about an element of this registrar: correct it.
      if (action === 'add' && element?.homeRegistrarId === this.#core.id)
        this.#core.changes.announce(element);
      return false;
    }
    if (action === 'add') this.#core.enrp.peerElements.claimed(peer, poolHandle, parameter, 'update');
    else if (element !== undefined)
      this.#core.changes.remove(element, 'removed-by-home', message.isLost === true);
    return true;
  }

  #broadcast(action: HandleUpdate['action'], element: Element, isLost = false): void {
    this.#core.statistics.updatesSent++;
    let update: HandleUpdate | undefined;
    for (const peer of this.#core.enrp.peers.all()) {
      if (peer.isRsplib && !element.pool.isForRsplib) continue;
      if (action === 'add' && !isInService(element)) this.tell(peer, element);
      else {
        update ??= this.#update(action, element, false);
        this.#core.enrp.peers.send(peer, isLost && !peer.isRsplib ? { ...update, isLost } : update);
      }
    }
  }

  #update(action: HandleUpdate['action'], element: Element, takeoverSuggested: boolean): HandleUpdate {
    return {
      type: 'handle-update',
      senderId: this.#core.id,
      receiverId: 0,
      action,
      takeoverSuggested,
      poolHandle: element.pool.handle,
      element: reported(this.#core, element),
    };
  }
}

/** The element for peers, with the delay that its home reported instead of the distance from here. */
function reported(core: RegistrarCore, element: Element): PoolElementParameter {
  const parameter = core.handlespace.toParameter(element);
  return parameter.policy === element.policy ? parameter : { ...parameter, policy: element.policy };
}
