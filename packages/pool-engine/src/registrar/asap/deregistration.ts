import { CauseCode } from '@rserpool/wire';
import type { Deregistration, ErrorCause } from '@rserpool/wire';
import type { Element } from '../../handlespace/element.ts';
import { isUnfit } from '../../handlespace/pool.ts';
import type { RegistrarCore } from '../registrar-core.ts';
import type { AsapLink } from './asap-link.ts';
import { identify } from './element-identity.ts';

/**
 * Deregistrations (RFC 5352 section 3.2). An unknown element counts as deregistered. If a peer is the element's home,
 * this registrar first takes it over, because peers accept a removal only from the home: they get an addition, then a
 * removal. Other associations than the element's own are rejected for security reasons (RFC 5354 section 3.12.10).
 */
export class Deregistrations {
  readonly #core: RegistrarCore;

  constructor(core: RegistrarCore) {
    this.#core = core;
  }

  deregister(link: AsapLink, message: Deregistration): void {
    const { handlespace } = this.#core;
    const { poolHandle, elementId } = message;
    const element = handlespace.find(poolHandle, elementId);
    if (element === undefined) {
      this.#core.withdrawals.unknownElementDeregistered(poolHandle, elementId);
      this.#respond(link, message, []);
      return;
    }
    const identity = identify(this.#core, link, element);
    if (identity === 'itself') this.#remove(link, message, element);
    else if (identity === 'contested' && element.homeRegistrarId !== this.#core.id)
      this.#ask(link, message, element);
    else this.#reject(link, message);
  }

  /**
   * The home is a peer, and the request may come from the element itself. In that case the element repeats it on the
   * association that we open.
   */
  #ask(link: AsapLink, message: Deregistration, element: Element): void {
    const { handlespace, host, settings } = this.#core;
    const { poolHandle, elementId } = message;
    if (element.asapTransport === undefined) {
      this.#remove(link, message, element);
      return;
    }
    const called = this.#core.asap.links.open(element.asapTransport);
    const { ownershipChallengeMs: timeoutMs } = settings.timers;
    this.#core.asap.inquiries.ask(called, { poolHandle, elementId, home: true, timeoutMs }, (answered) => {
      const isThere = handlespace.find(poolHandle, elementId) === element;
      if (answered) this.#reject(link, message);
      else if (isThere) this.#remove(link, message, element);
      else this.#respond(link, message, []);
      host.setTimer(timeoutMs, () => this.#core.asap.links.closeIdle(called)); // the element may deregister on it
    });
  }

  #remove(link: AsapLink, message: Deregistration, element: Element): void {
    if (!isUnfit(element)) this.#core.statistics.deregistrations++;
    if (element.homeRegistrarId !== this.#core.id) this.#core.changes.claim(element);
    this.#respond(link, message, []); // before the removal, which may close an association that this registrar opened
    this.#core.changes.remove(element, 'deregistered');
  }

  #reject(link: AsapLink, message: Deregistration): void {
    const { host, settings, statistics } = this.#core;
    const { poolHandle, elementId } = message;
    const causeCode = CauseCode.securityRejection;
    statistics.countRejection(causeCode);
    host.log('warn', 'deregistration by another association rejected', { elementId });
    this.#respond(link, message, [{ code: causeCode, data: new Uint8Array() }]);
    settings.onEvent({
      type: 'rejected',
      request: 'deregistration',
      poolHandle,
      causeCode,
      from: link.channel.remote,
    });
  }

  #respond(link: AsapLink, message: Deregistration, causes: readonly ErrorCause[]): void {
    const { poolHandle, elementId } = message;
    link.send({ type: 'deregistration-response', poolHandle, elementId, causes });
  }
}
