import type { CallRecord } from './call-record.ts';
import type { Run } from './oracle.ts';

const linesPerPhase = 20;

function summaryOf(calls: readonly CallRecord[]): string {
  const codes = [...new Set(calls.map(({ code }) => code))].sort();
  const counts = codes.map((code) => `${calls.filter((each) => each.code === code).length} ${code}`);
  const timesMs = calls.filter(({ code }) => code === 'ok').map(({ atMs, endedAtMs }) => endedAtMs - atMs);
  const medianMs = timesMs.sort((one, other) => one - other)[timesMs.length >> 1];
  const inVain = calls.filter(({ code, hasRun }) => code !== 'ok' && hasRun).length;
  return [
    ...counts,
    ...(medianMs === undefined ? [] : [`median ${medianMs.toFixed(0)} ms`]),
    ...(inVain > 0 ? [`${inVain} ran in vain`] : []),
  ].join(', ');
}

/** What has become of the calls that began in each part of each phase. The methods of a resource count together. */
export function timelineOf({ shape, records }: Run): string[] {
  const groupOf = ({ method }: CallRecord): string =>
    method.resource === undefined ? method.name : method.name.charAt(0);
  const groups = [...new Set(records.map(groupOf))].sort();
  const lines: string[] = [];
  for (const { kind, fromMs, untilMs } of shape.phases) {
    const stepMs = 1_000 * Math.ceil((untilMs - fromMs) / linesPerPhase / 1_000);
    for (let startMs = fromMs; startMs < untilMs; startMs += stepMs) {
      const endMs = Math.min(untilMs, startMs + stepMs);
      const calls = records.filter(({ atMs }) => atMs >= startMs && atMs < endMs);
      const cells = groups.map(
        (group) => `${group}: ${summaryOf(calls.filter((each) => groupOf(each) === group))}`,
      );
      lines.push(`${String(startMs / 1_000).padStart(4)} s ${kind.padEnd(8)} ${cells.join(' | ')}`);
    }
  }
  return lines;
}
