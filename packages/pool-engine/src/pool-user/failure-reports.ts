import type { PoolHandle } from '@rserpool/wire';
import type { RegistrarHunt } from '../registrar-hunt/registrar-hunt.ts';

interface Report {
  readonly poolHandle: PoolHandle;
  readonly elementId: number;
  /** `over`: a registrar has listed the element again, so another failure is reported anew. */
  state: 'waiting' | 'sent' | 'over';
}

/**
 * Reports unreachable elements (RFC 5352 section 3.5), each failure only once: an element is reported again only after
 * a registrar has listed it again. Reports wait while there is no home registrar.
 */
export class FailureReports {
  readonly #hunt: RegistrarHunt;
  readonly #maxReports: number;
  /** The oldest first. */
  readonly #reports = new Map<string, Report>();

  constructor(hunt: RegistrarHunt, maxReports: number) {
    this.#hunt = hunt;
    this.#maxReports = maxReports;
  }

  report(poolHandle: PoolHandle, elementId: number): void {
    const key = reportKey(poolHandle, elementId);
    const known = this.#reports.get(key);
    if (known !== undefined && known.state !== 'over') return;
    this.#reports.delete(key);
    for (const [oldest] of this.#reports) {
      if (this.#reports.size < this.#maxReports) break;
      this.#reports.delete(oldest);
    }
    const report: Report = { poolHandle, elementId, state: 'waiting' };
    this.#reports.set(key, report);
    this.#send(report);
  }

  /** A registrar has listed the element, so its last report is settled. */
  listed(poolHandle: PoolHandle, elementId: number): void {
    const report = this.#reports.get(reportKey(poolHandle, elementId));
    if (report?.state === 'sent') report.state = 'over';
  }

  onHome(): void {
    for (const report of this.#reports.values()) if (report.state === 'waiting') this.#send(report);
  }

  #send(report: Report): void {
    if (this.#hunt.home === undefined) return;
    const { poolHandle, elementId } = report;
    this.#hunt.home.send({ type: 'endpoint-unreachable', poolHandle, elementId });
    report.state = 'sent';
  }
}

function reportKey(poolHandle: PoolHandle, elementId: number): string {
  return `${elementId} ${poolHandle}`;
}
