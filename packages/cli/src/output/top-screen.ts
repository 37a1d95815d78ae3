import type { ComponentView, PoolView } from '@rserpool/web/view';
import { tableText } from './output.ts';

const barWidth = 10;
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
  const head = [
    ...totalLines(totals, columns),
    '',
    ...tableLines(
      ['REGISTRAR', 'STATE'],
      registrars.map(({ title, detail }) => [title, detail]),
    ),
    ...idleLines(view, Math.ceil(rows / 4)),
  ];
  const foot = events.map(({ atMs, who, title = who, text }) => [agoText(view.nowMs - atMs), title, text]);
  const last = foot.length === 0 ? [] : ['', ...tableLines(['EVENT', '', ''], foot)];
  const space = rows - head.length - last.length - 2; // an empty line and the head of the table
  const titles = [
    'POOL',
    'SERVER',
    'LOAD',
    'ERRORS',
    'LATENCY',
    'SESSIONS',
    'HOME',
    'HOST',
    'VERSION',
    'STATE',
    'LABELS',
    'CERTIFICATE EXPIRES',
  ];
  const servers = poolRows(components, space);
  // Empty columns would push the others out of a narrow terminal.
  const used = [...titles.keys()].filter(
    (column) => column < 2 || servers.some((row) => Boolean(row[column])),
  );
  // Scripts read the printed table, whose released columns keep their places.
  const isLast = (column: number): number => Number(['ERRORS', 'LATENCY'].includes(titles[column] ?? ''));
  if (columns === Infinity) used.sort((one, other) => isLast(one) - isLast(other));
  const cellsOf = (row: readonly string[]): string[] => used.map((column) => row[column] ?? '');
  const pools = tableLines(cellsOf(titles), servers.map(cellsOf));
  const shown = pools.slice(0, Math.max(0, space + 1));
  return [...head, '', ...shown, ...last].slice(0, rows).map((line) => line.slice(0, columns));
}

/** Programs read the RFCs' words in `--json`, and people read those of the manual. */
const totalTitles: Readonly<Record<string, string>> = { elements: 'servers', users: 'clients' };

function totalLines(totals: PoolView['totals'], columns: number): readonly string[] {
  const lines: string[] = [];
  for (const [name, value] of totals) {
    const [last, text] = [lines.at(-1), `${totalTitles[name] ?? name}: ${value}`];
    if (last === undefined || `${last}   ${text}`.length > columns) lines.push(text);
    else lines[lines.length - 1] = `${last}   ${text}`;
  }
  return lines;
}

/** The servers that are not serving have their own table, since their reasons need the width. Those that nobody has drained come first. */
function idleLines({ components, unfit = [] }: PoolView, most: number): readonly string[] {
  const isDrained = ({ server }: ComponentView): number => Number(server?.state === 'drained');
  const all = [...unfit, ...components].sort((one, other) => isDrained(one) - isDrained(other));
  const rows = all.flatMap(({ pool = '', title, server }) =>
    server === undefined || server.state === 'serving'
      ? []
      : [[pool, title, server.host, server.stateText, server.reason]],
  );
  if (rows.length === 0) return [];
  const shown = rows.length > most ? rows.slice(0, most - 1) : rows;
  const more =
    rows.length > most ? [`and ${rows.length - shown.length} more, which 'rserpool dump' lists`] : [];
  return ['', ...tableLines(['NOT SERVING', 'SERVER', 'HOST', 'STATE', 'REASON'], shown), ...more];
}

/** Each pool gets as many lines as the others. Failing and slow servers come first, since they look idle, and then the busiest. */
function poolRows(components: readonly ComponentView[], space: number): readonly (readonly string[])[] {
  const pools = new Map<string, ComponentView[]>();
  for (const component of components) {
    if (component.pool === undefined) continue;
    const pool = pools.get(component.pool) ?? [];
    pools.set(component.pool, pool);
    pool.push(component);
  }
  const sessions = sessionsOf(components);
  const rank = ({ load = 0, server }: ComponentView): number => load + (server?.trouble ? 2 : 0);
  const servers = Math.max(0, Math.floor(space / pools.size) - 1);
  return Array.from(pools, ([pool, elements]) => {
    const loads = elements.flatMap(({ load }) => load ?? []);
    const load = loads.length === 0 ? undefined : loads.reduce((sum, one) => sum + one, 0) / loads.length;
    const all = elements.reduce((sum, { name }) => sum + (sessions.get(name) ?? 0), 0);
    const count = `${elements.length}${servers > 0 && elements.length > servers ? ', the busiest:' : ''}`;
    const busiest = elements.toSorted((one, other) => rank(other) - rank(one)).slice(0, servers);
    return [
      [pool, count, loadText(load), '', '', sessionsText(all)],
      ...busiest.map(({ name, title, load: own, home, detail, server }) => [
        '',
        title,
        loadText(own),
        server?.errors ?? '',
        server?.latency ?? '',
        sessionsText(sessions.get(name) ?? 0),
        home ?? '',
        server?.host ?? '',
        server?.version ?? '',
        server?.state === 'serving'
          ? `serving, ${server.trouble ? `${server.trouble}, ` : ''}${detail}`
          : detail,
        server?.labels ?? '',
        server?.certificateExpiry ?? '',
      ]),
    ];
  }).flat();
}

/** Sessions with each element, as far as users report them. */
function sessionsOf(components: readonly ComponentView[]): ReadonlyMap<string, number> {
  const sums = new Map<string, number>();
  for (const { sessions = {} } of components)
    for (const [name, count] of Object.entries(sessions)) sums.set(name, (sums.get(name) ?? 0) + count);
  return sums;
}

function sessionsText(count: number): string {
  return count === 0 ? '' : String(count);
}

function loadText(load: number | undefined): string {
  if (load === undefined) return '';
  const percent = `${(100 * load).toFixed(0)} %`.padStart(5);
  return `${percent} ${'|'.repeat(Math.round(barWidth * load)).padEnd(barWidth)}`;
}

function agoText(ms: number): string {
  return ms < 60_000 ? `${Math.round(ms / 1_000)} s ago` : `${Math.round(ms / 60_000)} min ago`;
}

function tableLines(head: readonly string[], rows: readonly (readonly string[])[]): readonly string[] {
  return tableText(head, rows).split('\n');
}
