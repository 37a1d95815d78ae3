import type { EndpointKeepAlive, EndpointKeepAliveAck, PoolHandle } from '@rserpool/wire';
import type { Timer } from '../../port/host.ts';
import type { RegistrarCore } from '../registrar-core.ts';
import type { AsapLink } from './asap-link.ts';

/** The element to ask. It need not be in the handlespace. */
interface ElementName {
  readonly poolHandle: PoolHandle;
  readonly elementId: number;
}

interface Question extends ElementName, Pick<EndpointKeepAlive, 'order'> {
  /** H bit: this registrar wants to be the element's home. */
  readonly home: boolean;
  readonly timeoutMs: number;
  /** Acknowledgements that may already have been on their way do not count. Default false. */
  readonly ignoresEarlier?: boolean;
}

/** One caller that waits for an answer, with its own timeout. */
interface Asker {
  /** Acknowledgements of earlier keep-alives, which come first and do not count. */
  toSkip: number;
  readonly timer: Timer;
  readonly onOutcome: (answered: boolean) => void;
}

/** Unacknowledged keep-alives to one element. Acknowledgements arrive in the same order. */
export interface Inquiry {
  /** H bit of the last keep-alive. */
  home: boolean;
  unacknowledged: number;
  readonly firstSentAtMs: number;
  readonly askers: Set<Asker>;
}

/**
 * Asks elements whether they are alive, with ASAP_ENDPOINT_KEEP_ALIVE and its acknowledgement (RFC 5352 section 3.4).
 * An answer counts only for the same element and on the same association, so nobody can answer for another element.
 */
export class Inquiries {
  readonly #core: RegistrarCore;

  constructor(core: RegistrarCore) {
    this.#core = core;
  }

  /**
   * Sends a keep-alive, or waits for one that is already on its way.
   * @param onOutcome called once, never inside this call; false after the timeout or when the association is down
   */
  ask(link: AsapLink, question: Question, onOutcome: (answered: boolean) => void): void {
    const { home, timeoutMs, ignoresEarlier = false } = question;
    const { host } = this.#core;
    if (!link.up) {
      host.setTimer(0, () => onOutcome(false));
      return;
    }
    const key = keyOf(question);
    const pending = link.inquiries.get(key);
    const inquiry: Inquiry = pending ?? {
      home,
      unacknowledged: 0,
      firstSentAtMs: host.nowMs(),
      askers: new Set(),
    };
    const timer = host.setTimer(timeoutMs, () => {
      inquiry.askers.delete(asker);
      if (inquiry.askers.size === 0) link.inquiries.delete(key);
      onOutcome(false);
    });
    const asker: Asker = { toSkip: ignoresEarlier ? inquiry.unacknowledged : 0, timer, onOutcome };
    inquiry.askers.add(asker);
    link.inquiries.set(key, inquiry);
    if (pending === undefined || ignoresEarlier || (home && !pending.home)) {
      inquiry.unacknowledged += 1;
      this.#send(link, question);
    }
    inquiry.home ||= home;
  }

  acknowledged(link: AsapLink, message: EndpointKeepAliveAck): void {
    const { statistics } = this.#core;
    if (this.#settle(link, keyOf(message))) statistics.keepAlivesAcknowledged++;
    else statistics.keepAlivesUnexpected++;
  }

  linkDown(link: AsapLink): void {
    const inquiries = [...link.inquiries.values()];
    link.inquiries.clear();
    for (const { askers } of inquiries) for (const asker of askers) tell(asker, false);
  }

  /** Drops all pending questions of an association without calling back. */
  forget(link: AsapLink): void {
    for (const { askers } of link.inquiries.values()) for (const { timer } of askers) timer.cancel();
    link.inquiries.clear();
  }

  #send(link: AsapLink, { poolHandle, elementId, home, order }: Question): void {
    const registrarId = this.#core.id;
    this.#core.statistics.keepAlivesSent++;
    link.send({
      type: 'endpoint-keep-alive',
      home,
      registrarId,
      poolHandle,
      elementId,
      ...this.#core.named,
      ...(order && { order }),
    });
  }

  #settle(link: AsapLink, key: string): boolean {
    const inquiry = link.inquiries.get(key);
    if (inquiry === undefined) return false;
    inquiry.unacknowledged -= 1;
    link.keepAliveRoundTripMs = this.#core.host.nowMs() - inquiry.firstSentAtMs;
    const answered = [...inquiry.askers].filter((asker) => asker.toSkip-- === 0);
    for (const asker of answered) inquiry.askers.delete(asker);
    if (inquiry.askers.size === 0) link.inquiries.delete(key);
    for (const asker of answered) tell(asker, true);
    return true;
  }
}

function tell({ timer, onOutcome }: Asker, answered: boolean): void {
  timer.cancel();
  onOutcome(answered);
}

function keyOf(name: ElementName): string {
  return `${name.elementId} ${name.poolHandle}`;
}
