import {
  ComponentGroup,
  type ComponentId,
  type ComponentStatusReport,
  fullWorkload,
  printable,
} from '@rserpool/wire';

/** Components that `rserpool status` shows; more are ignored, since anybody can send datagrams. */
const maxComponents = 4096;
/** As in RSPLIB, a component disappears after ten of its report intervals without a report, or after 30 s if that is sooner. */
const forgetAfterIntervals = 10;
const forgetAfterAtMostMs = 30_000;
/** A component is overdue after this many of its report intervals, so one lost datagram does not count. */
const overdueAfterIntervals = 3;

interface Entry {
  readonly report: ComponentStatusReport;
  readonly source: string;
  readonly receivedAtMs: number;
}

/** The latest report of every component (Component Status Protocol). */
export class StatusBoard {
  readonly #entries = new Map<bigint, Entry>();

  get size(): number {
    return this.#entries.size;
  }

  /** Shows a report in place of the component's previous one. A final report removes the component. */
  add(report: ComponentStatusReport, source: string, nowMs: number): void {
    const key = keyOf(report.sender);
    if (report.final) this.#entries.delete(key);
    else if (this.#entries.has(key) || this.#entries.size < maxComponents) {
      this.#entries.set(key, { report, source, receivedAtMs: nowMs });
    }
  }

  /** Removes components that no longer report. @returns their last entries */
  purge(nowMs: number): readonly Entry[] {
    const removed: Entry[] = [];
    for (const [key, entry] of this.#entries) {
      const { report, receivedAtMs } = entry;
      const lifeMs = Math.min(forgetAfterAtMostMs, (report.reportIntervalUs / 1000) * forgetAfterIntervals);
      if (nowMs - receivedAtMs <= lifeMs) continue;
      this.#entries.delete(key);
      removed.push(entry);
    }
    return removed;
  }

  /** The age of a component's latest report, if the next one is overdue. */
  overdueAgeMs({ sender, reportIntervalUs }: ComponentStatusReport, nowMs: number): number | undefined {
    const ageMs = nowMs - (this.#entries.get(keyOf(sender))?.receivedAtMs ?? nowMs);
    return ageMs > (reportIntervalUs / 1000) * overdueAfterIntervals ? Math.round(ageMs) : undefined;
  }

  /** The latest reports of one kind of component. */
  of(group: ComponentId['group']): readonly ComponentStatusReport[] {
    return Array.from(this.#entries.values(), ({ report }) => report).filter(
      ({ sender }) => sender.group === group,
    );
  }

  /** Rows with the columns {@link statusColumns}, sorted by identifier. */
  rows(): readonly (readonly string[])[] {
    return [...this.#entries]
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([, { report, source }]) => [
        componentIdText(report.sender),
        source,
        printable(report.location),
        workloadText(report.workload),
        uptimeText(report.timeUs),
        String(report.associations.length),
        printable(report.status),
      ]);
  }
}

function keyOf({ group, object }: ComponentId): bigint {
  return (BigInt(group) << 56n) | object;
}

export const statusColumns = ['component', 'from', 'location', 'load', 'up', 'assocs', 'status'] as const;

const groupNames = new Map<number, string>([
  [ComponentGroup.registrar, 'registrar'],
  [ComponentGroup.poolElement, 'element'],
  [ComponentGroup.poolUser, 'user'],
]);

/** `registrar 352f7f7b` */
export function componentIdText({ group, object }: ComponentId): string {
  return `${groupNames.get(group) ?? `group ${group}`} ${object.toString(16).padStart(8, '0')}`;
}

function workloadText(workload: number | undefined): string {
  return workload === undefined ? '-' : `${((workload / fullWorkload) * 100).toFixed(1)}%`;
}

function uptimeText(timeUs: bigint): string {
  const seconds = Number(timeUs / 1_000_000n);
  const parts = [Math.floor(seconds / 3600), Math.floor(seconds / 60) % 60, seconds % 60];
  return parts.map((part) => String(part).padStart(2, '0')).join(':');
}
