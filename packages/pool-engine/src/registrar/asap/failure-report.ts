import type { EndpointUnreachable } from '@rserpool/wire';
import type { Element } from '../../handlespace/element.ts';
import { isInService } from '../../handlespace/pool.ts';
import type { RegistrarCore } from '../registrar-core.ts';
import type { AsapLink } from './asap-link.ts';

/** A user that cannot reach an element reports it again within this time. */
const reportGapMs = 60_000;

/** Reports about one element, without such a gap. */
type ReportSeries = Readonly<Record<'firstAtMs' | 'lastAtMs', number>>;

/**
 * Reports of unreachable elements (RFC 5352 section 3.5). The registrar sends the element a keep-alive at once, and
 * removes it if it does not answer. If it answers, it stays, however many reports arrive: with MAX-BAD-PE-REPORT
 * anybody could remove any element. Users who cannot reach an element that its registrar can reach avoid it themselves.
 *
 * Elements of peers are checked too, but only this registrar's copy is removed, because the home decides. If the home
 * keeps the element, the next resynchronisation restores the copy, so all registrars agree again.
 */
export class FailureReports {
  readonly #core: RegistrarCore;
  /** Elements of peers that are being checked. */
  readonly #foreignProbes = new Set<Element>();
  /** Where reports alone remove an element. */
  readonly #counts = new WeakMap<Element, number>();
  readonly #series = new WeakMap<Element, ReportSeries>();

  constructor(core: RegistrarCore) {
    this.#core = core;
  }

  report(link: AsapLink, message: EndpointUnreachable): void {
    const { handlespace, settings, statistics } = this.#core;
    const element = handlespace.find(message.poolHandle, message.elementId);
    if (element === undefined || !isInService(element) || !link.failureReports.take()) {
      statistics.failureReportsIgnored++;
      return;
    }
    statistics.failureReports++;
    const nowMs = this.#core.host.nowMs();
    const firstAtMs = this.seriesOf(element)?.firstAtMs ?? nowMs;
    this.#series.set(element, { firstAtMs, lastAtMs: nowMs });
    if (settings.reportsUntilRemoval !== 'ask') this.#count(element, settings.reportsUntilRemoval);
    else if (element.homeRegistrarId === this.#core.id) this.#core.asap.monitor.probe(element);
    else this.#probeForeign(element);
  }

  seriesOf(element: Element): ReportSeries | undefined {
    const series = this.#series.get(element);
    return series && this.#core.host.nowMs() - series.lastAtMs < reportGapMs ? series : undefined;
  }

  #count(element: Element, limit: number): void {
    const count = (this.#counts.get(element) ?? 0) + 1;
    this.#counts.set(element, count);
    if (count >= limit) this.#core.changes.remove(element, 'reported');
  }

  #probeForeign(element: Element): void {
    const { handlespace, settings } = this.#core;
    const { asapTransport, elementId } = element;
    const poolHandle = element.pool.handle;
    const visiting = this.#core.asap.monitor.linkOf(element);
    if (visiting === undefined && asapTransport === undefined) return;
    if (this.#foreignProbes.has(element)) return;
    if (this.#foreignProbes.size >= settings.limits.foreignProbes) return;
    this.#foreignProbes.add(element);
    const link =
      visiting ?? (asapTransport === undefined ? undefined : this.#core.asap.links.open(asapTransport));
    if (link === undefined) return;
    const { keepAliveTimeoutMs: timeoutMs } = settings.timers;
    this.#core.asap.inquiries.ask(link, { poolHandle, elementId, home: false, timeoutMs }, (answered) => {
      this.#foreignProbes.delete(element);
      this.#core.asap.links.closeIdle(link);
      const isStillForeign =
        handlespace.find(poolHandle, elementId) === element && element.homeRegistrarId !== this.#core.id;
      if (!answered && isStillForeign) this.#core.changes.remove(element, 'unreachable-from-here');
    });
  }
}
