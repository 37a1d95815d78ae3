import type { Element } from '../../handlespace/element.ts';
import type { RegistrarCore } from '../registrar-core.ts';
import type { RemovalReason } from '../registrar-event.ts';

/**
 * Brings back elements that were lost between two registrars: a peer, as their home, has removed or forgotten them, but
 * their association to this registrar is up (*visitors*). This happens after two claims that crossed, or if the home
 * could not reach its element. The registrar sends such an element a keep-alive with the H bit, and registers it here
 * if it answers.
 */
export class Reclaims {
  readonly #core: RegistrarCore;

  constructor(core: RegistrarCore) {
    this.#core = core;
  }

  /** Must be called before the monitor forgets the element. */
  elementLeft(element: Element, reason: RemovalReason): void {
    const link = this.#core.asap.monitor.linkOf(element);
    if ((reason !== 'removed-by-home' && reason !== 'unlisted') || link?.up !== true) return;
    const { handlespace, settings } = this.#core;
    const { elementId } = element;
    const poolHandle = element.pool.handle;
    // The record that has just been removed came from the other registrar, so it is not used.
    const parameter = this.#core.asap.monitor.ownRecordOf(element);
    if (parameter === undefined) return;
    const { keepAliveTimeoutMs: timeoutMs } = settings.timers;
    this.#core.asap.inquiries.ask(link, { poolHandle, elementId, home: true, timeoutMs }, (answered) => {
      if (!answered || handlespace.find(poolHandle, elementId) !== undefined) return;
      const result = this.#core.changes.store(poolHandle, parameter, element.distanceMs);
      if (!result.ok) return;
      this.#core.asap.monitor.registered(result.element, link);
      this.#core.changes.announce(result.element);
    });
  }
}
