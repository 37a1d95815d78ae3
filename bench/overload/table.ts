// Prints the results, with the systems of each kind below each other.
import type { Figures } from './figures.ts';
import { capacities } from './kinds.ts';
import type { Row } from './kinds.ts';

export interface Result extends Figures {
  readonly row: Row;
  readonly falseFailovers: number | undefined;
}

const whole = (value: number | undefined): string =>
  value === undefined || Number.isNaN(value) ? '-' : value.toFixed(0);

function ratioToBestPeer({ row, goodput }: Result, all: readonly Result[]): string {
  const peers = all.filter((other) => other.row.kind === row.kind && other.row.system !== 'rserpool');
  if (row.system !== 'rserpool' || peers.length === 0) return '-';
  return (goodput / Math.max(...peers.map((peer) => peer.goodput))).toFixed(1);
}

function otherFailuresOf({ failures }: Result): string {
  const others = Object.entries(failures).filter(([code]) => code !== 'overloaded' && code !== 'timeout');
  return others.map(([code, count]) => `${count} ${code}`).join(', ') || '-';
}

const columns: Record<string, (result: Result, all: readonly Result[]) => string> = {
  kind: ({ row }) => row.kind,
  system: ({ row }) => row.system,
  'calm: refused': ({ calmRefused }) => whole(calmRefused),
  failed: ({ calmFailed }) => whole(calmFailed),
  goodput: ({ goodput }) => `${whole(100 * goodput)} %`,
  'times peer': ratioToBestPeer,
  overloaded: ({ failures }) => whole(failures['overloaded'] ?? 0),
  timeout: ({ failures }) => whole(failures['timeout'] ?? 0),
  'median ms': ({ medianMs }) => whole(medianMs),
  'p99 ms': ({ p99Ms }) => whole(p99Ms),
  'in vain': ({ inVain }) => whole(inVain),
  'half done': ({ halfDone }) => whole(halfDone),
  'taken for dead': ({ falseFailovers }) => whole(falseFailovers),
  recovery: ({ recoveryMs }) =>
    recoveryMs === Infinity ? 'not seen' : `${(recoveryMs / 1_000).toFixed(1)} s`,
  'other failures': otherFailuresOf,
};

export function printTable(results: readonly Result[]): void {
  const sorted = Object.keys(capacities).flatMap((kind) => results.filter(({ row }) => row.kind === kind));
  const padded = Object.entries(columns).map(([heading, cellOf]) => {
    const cells = [heading, ...sorted.map((result) => cellOf(result, results))];
    const width = Math.max(...cells.map((cell) => cell.length));
    return cells.map((cell) => cell.padStart(width));
  });
  for (let line = 0; line <= sorted.length; line++)
    console.log(padded.map((cells) => cells[line]).join('  '));
}
