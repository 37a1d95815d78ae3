import type { AsapMessage, Registration } from '@rserpool/wire';
import { isInService } from '../../handlespace/pool.ts';
import type { RegistrarCore } from '../registrar-core.ts';
import type { AsapLink } from './asap-link.ts';

/** An element that has not answered by then registers unmeasured, and counts as far away until it answers a keep-alive. */
const longestWaitMs = 1_000;
/** With this many requests waiting on one association, they wait no longer. */
const maxWaitingRequests = 256;

/**
 * Measures an element's distance before the element joins a pool whose policy has a distance penalty. A registration is
 * usually the first message of its association, and the transport may have no round-trip time yet. The registration then
 * waits for the answer to one keep-alive. Later requests of the association wait behind it, to keep their order.
 */
export class FirstMeasurements {
  readonly #core: RegistrarCore;
  readonly #dispatch: (link: AsapLink, message: AsapMessage) => void;
  readonly #waiting = new WeakMap<AsapLink, AsapMessage[]>();
  /** Each association waits at most once. */
  readonly #asked = new WeakSet<AsapLink>();

  constructor(core: RegistrarCore, dispatch: (link: AsapLink, message: AsapMessage) => void) {
    this.#core = core;
    this.#dispatch = dispatch;
  }

  /** @returns true if the message has to wait, and will be dispatched again */
  holds(link: AsapLink, message: AsapMessage): boolean {
    if (message.type === 'endpoint-keep-alive-ack') return false;
    const waiting = this.#waiting.get(link);
    if (waiting !== undefined) {
      if (waiting.push(message) >= maxWaitingRequests) this.#release(link);
      return true;
    }
    if (message.type !== 'registration' || !this.#needsMeasurement(link, message)) return false;
    this.#asked.add(link);
    this.#waiting.set(link, [message]);
    const { poolHandle, element } = message;
    const question = { poolHandle, elementId: element.elementId, home: false, timeoutMs: longestWaitMs };
    this.#core.asap.inquiries.ask(link, question, () => this.#release(link));
    return true;
  }

  #needsMeasurement(link: AsapLink, { element }: Registration): boolean {
    if (!('distanceMs' in element.policy) || !isInService(element)) return false;
    return !this.#asked.has(link) && link.roundTripTimeMs() === undefined;
  }

  #release(link: AsapLink): void {
    const waiting = this.#waiting.get(link) ?? [];
    this.#waiting.delete(link);
    for (const message of waiting)
      if (link.up && this.#core.phase === 'serving') this.#dispatch(link, message);
  }
}
