import { sentenceOf } from '@rserpool/live-page/sentences';
import type { ComponentView, PoolView } from '@rserpool/live-page/view';
import { activityText, oldListText, titleOf, totalName, totalValue } from '@rserpool/live-page/wording';
import { tableText } from './output.ts';
import { shortHostName, shortName } from './short-names.ts';
import { poolTable } from './top-pools.ts';

const shownEvents = 6;

export interface ScreenSize {
  readonly columns: number;
  readonly rows: number;
}

/** What `rserpool top` shows: registrars, the servers that get no work, pools with their busiest servers, and what happened last. At most one line for each row. */
export function topScreen(view: PoolView, { columns, rows }: ScreenSize): readonly string[] {
  const { components, notes, totals } = view;
  const registrars = components.filter(({ kind }) => kind === 'registrar');
  const events = notes.slice(-Math.min(shownEvents, Math.ceil(rows / 5))).reverse();
  const warning = oldListText(view);
  const head = [
    ...totalLines(totals, columns),
    ...(warning === undefined ? [] : [warning]),
    '',
    ...tableLines(
      ['REGISTRAR', 'STATE'],
      registrars.map((registrar) => [titleOf(registrar), activityText(registrar.activity)]),
    ),
    ...idleLines(view, Math.ceil(rows / 4), columns),
  ];
  const foot = events.map((note) => [agoText(view.nowMs - note.atMs), sentenceOf(note)]);
  const last = foot.length === 0 ? [] : ['', ...tableLines(['EVENT', ''], foot)];
  const space = rows - head.length - last.length - 1; // after an empty line
  return [...head, '', ...poolTable(components, columns, space), ...last]
    .slice(0, rows)
    .map((line) => (line.length > columns ? `${line.slice(0, columns - 1)}…` : line));
}

function totalLines(totals: PoolView['totals'], columns: number): readonly string[] {
  const lines: string[] = [];
  for (const total of totals) {
    const [last, text] = [lines.at(-1), `${totalName(total)}: ${totalValue(total)}`];
    if (last === undefined || `${last}   ${text}`.length > columns) lines.push(text);
    else lines[lines.length - 1] = `${last}   ${text}`;
  }
  return lines;
}

/** The servers that are not serving have their own table, since their reasons need the width. Those that nobody has drained come first. */
function idleLines({ components, unfit = [] }: PoolView, most: number, columns: number): readonly string[] {
  const isDrained = ({ server }: ComponentView): number => Number(server?.state === 'drained');
  const all = [...unfit, ...components].sort((one, other) => isDrained(one) - isDrained(other));
  const rows = all.flatMap(({ pool = '', name, title = name, server }) =>
    server === undefined || server.state === 'serving'
      ? []
      : [[pool, title, server.host, server.stateText, server.reason]],
  );
  if (rows.length === 0) return [];
  const heading = all.some(({ server }) => server?.state === 'slow') ? 'SLOW OR NOT SERVING' : 'NOT SERVING';
  const shown = rows.length > most ? rows.slice(0, most - 1) : rows;
  const more =
    rows.length > most ? [`and ${rows.length - shown.length} more, which 'rserpool dump' lists`] : [];
  const head = [heading, 'SERVER', 'HOST', 'STATE', 'REASON'];
  const whole = tableLines(head, shown);
  if (whole.every(({ length }) => length <= columns)) return ['', ...whole, ...more];
  const shortened = shown.map(([pool = '', title = '', host = '', ...rest]) => [
    shortName(pool),
    title,
    shortHostName(host),
    ...rest,
  ]);
  return ['', ...tableLines(head, shortened), ...more];
}

function agoText(ms: number): string {
  return ms < 60_000 ? `${Math.round(ms / 1_000)} s ago` : `${Math.round(ms / 60_000)} min ago`;
}

function tableLines(head: readonly string[], rows: readonly (readonly string[])[]): readonly string[] {
  return tableText(head, rows).split('\n');
}
