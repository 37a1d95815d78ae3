import type { Element } from '../../handlespace/element.ts';
import type { RegistrarCore } from '../registrar-core.ts';

/**
 * Calls the elements that this registrar has taken over (RFC 5353 section 3.5.2), a limited number at a time. Each must
 * answer, or register somewhere, within the keep-alive timeout. Until then this registrar is their home, but their
 * standing is unconfirmed.
 */
export class Adoptions {
  readonly #core: RegistrarCore;
  /** In order. A Set, so that no element waits twice. */
  readonly #waiting = new Set<Element>();
  #running = 0;

  constructor(core: RegistrarCore) {
    this.#core = core;
  }

  adopt(element: Element): void {
    this.#waiting.add(element);
    this.#next();
  }

  close(): void {
    this.#waiting.clear();
  }

  #next(): void {
    const { settings } = this.#core;
    for (const element of this.#waiting) {
      if (this.#running >= settings.limits.adoptionsAtOnce) return;
      this.#waiting.delete(element);
      if (!this.#isWanted(element)) continue;
      this.#running++;
      this.#core.asap.monitor.adopt(element, () => {
        this.#running--;
        this.#core.host.setTimer(0, () => this.#next());
      });
    }
  }

  /** The element may have left, moved, or registered here while it waited. */
  #isWanted(element: Element): boolean {
    const { handlespace, id } = this.#core;
    return (
      element.homeRegistrarId === id &&
      handlespace.find(element.pool.handle, element.elementId) === element &&
      !this.#core.asap.monitor.standing(element).confirmed
    );
  }
}
