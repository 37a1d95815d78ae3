// Which column of a table means what: as the user says, or else as the header does.
import { unitsMs } from './csv-cells.ts';
import { quoted } from './recording.ts';

/**
 * The names by which a header says what a column is. A `size` is the time that a request takes alone on a server of speed 1. A `duration` was
 * measured, so it includes its server's speed and other requests.
 */
const headings = {
  arrival: /^(request )?(arrivals?|arrived|start|started|begin)( (time|timestamp|at|epoch))?$/,
  end: /^(request )?(end|ended|finish|finished|completed|completion)( (time|timestamp|at|epoch))?$/,
  size: /^(request )?(size|work|service|service time|cpu|cpu time)$/,
  duration: /^(request )?(duration|latency|elapsed|elapsed time|response time)$/,
  server: /^(server|upstream|backend)$/,
};

/** These do not say which moment of a request they are. */
const vagueTime = /^(t|ts|time|timestamp|time stamp|date|datetime|date time|epoch|unix time)$/;

const wishedRoles = [...Object.keys(headings), 'status', 'pool'];

/** The names by which proxies say which service a request was for. The most exact come first. */
const poolHeadings = [
  /^(pool|upstream cluster|target group)( name| arn)?$|^(service|upstream|backend) name$/,
  /^(service|cluster|backend|upstream|router name|route name)$/,
  /^(authority|request host|http host|vhost)$/,
];
/** These are the site in nginx's logs, but in others they may be the server. */
const nginxSiteHeading = /^(host|server name)$/;

export type Role = keyof typeof headings;

export interface Column {
  readonly role: Role;
  readonly index: number;
  /** For messages and for `--column`: its heading, or its number. */
  readonly name: string;
  readonly unitMs: number | undefined;
}

export interface Columns {
  readonly time: Column;
  readonly size: Column;
  readonly server: Column | undefined;
  /** Nobody has said whether the time is a request's arrival or its end. */
  readonly isTimeVague: boolean;
}

export function columnsText({ time, size, server }: Columns): string {
  return [time, size, server].flatMap((it) => (it ? `${quoted(it.name)} as the ${it.role}` : [])).join(', ');
}

/** What the user has said about the columns. */
export type Wishes = ReadonlyMap<string, { readonly name: string; readonly unitMs: number | undefined }>;

/** @param entries such as `arrival=ts:s` @throws Error */
export function wishesOf(entries: readonly string[]): Wishes {
  const wishes = new Map(
    entries.map((entry) => {
      const [, role = '', rest = ''] = /^(\w+)=(.+)$/.exec(entry) ?? [];
      if (!wishedRoles.includes(role))
        throw new Error(
          `--column: expected ROLE=NAME or ROLE=NAME:UNIT with a role of ${wishedRoles.join(', ')}, got ${quoted(entry)}`,
        );
      const [, name = rest, unit] = /^(.+):(\p{L}+)$/u.exec(rest) ?? [];
      const unitMs = unit === undefined ? undefined : unitsMs.get(unit);
      if (unit !== undefined && unitMs === undefined)
        throw new Error(`--column: expected the unit s, ms, us or ns, got ${quoted(unit)}`);
      return [role, { name, unitMs }];
    }),
  );
  for (const roles of [
    ['arrival', 'end'],
    ['size', 'duration'],
  ])
    if (roles.every((role) => wishes.has(role)))
      throw new Error(`--column: expected either ${roles.join(' or ')}`);
  return wishes;
}

/** `arrivalMs`, `Arrival (ms)` and `arrival_ms` are all the words 'arrival' with the unit ms. */
function headingOf(cell: string): { readonly words: string; readonly unitMs: number | undefined } {
  const words =
    cell
      .replace(/(\p{Ll})(\p{Lu})/gu, '$1 $2')
      .toLowerCase()
      // Neither `MilliSeconds`, `mS` nor a `µs` in another encoding may end in a word that means seconds.
      .replace(/(?<!\p{L})(milli|micro|nano|[muµμn])[ _-](s|secs?|seconds?)(?!\p{L})/u, '$1$2')
      .match(/[\p{L}\d\ufffd]+/gu) ?? [];
  const isMultiple = /^10+$/.test(words.at(-2) ?? ''); // `ticks (100 ns)`
  const unitMs = words.length > 1 && !isMultiple ? unitsMs.get(words.at(-1) ?? '') : undefined;
  return { words: (unitMs === undefined ? words : words.slice(0, -1)).join(' ').replace(/ in$/, ''), unitMs };
}

function isWished({ name, index }: Pick<Column, 'name' | 'index'>, wished: string): boolean {
  return /^\d+$/.test(wished) ? index + 1 === Number(wished) : name.toLowerCase() === wished.toLowerCase();
}

/** @returns the column that names each request's service, or -1 @throws Error if the row lacks the one that the user has named */
export function poolIndexOf(row: readonly string[], wishes: Wishes, { time, size, server }: Columns): number {
  const wish = wishes.get('pool');
  if (wish !== undefined) {
    const found = row.findIndex((name, index) => isWished({ name, index }, wish.name));
    if (found >= 0) return found;
    throw new Error(`--column pool: expected one of ${quotedNames(row)}, got ${quoted(wish.name)}`);
  }
  if (server === undefined) return -1; // only their servers tell whether two names are two services
  const taken = [time.index, size.index, server.index];
  const free = row.map((name, index) => (taken.includes(index) ? '' : headingOf(name).words));
  const known = server.name === 'upstream_addr' ? [...poolHeadings, nginxSiteHeading] : poolHeadings;
  return (
    known.map((heading) => free.findIndex((words) => heading.test(words))).find((index) => index >= 0) ?? -1
  );
}

export function quotedNames(names: readonly string[]): string {
  return names.slice(0, 40).map(quoted).join(', ');
}

/** @returns undefined unless the row has a time and a size @throws Error if two columns could be the same */
export function columnsOf(row: readonly string[], wishes: Wishes): Columns | undefined {
  const cells = row.map((name, index) => ({ name, index, ...headingOf(name) }));
  const free = cells.filter((cell) => ![...wishes.values()].some(({ name }) => isWished(cell, name)));
  const candidates = (role: Role, heading = headings[role]): Column[] => {
    const wish = wishes.get(role);
    const found = wish
      ? cells.filter((cell) => isWished(cell, wish.name))
      : free.filter(({ words }) => heading.test(words));
    return found.map(({ name, index, unitMs }) => ({
      role,
      index,
      name: wish?.name ?? name,
      unitMs: wish?.unitMs ?? unitMs,
    }));
  };
  const either = (one: Role, other: Role): Column[] => {
    const first = wishes.has(other) ? [] : candidates(one);
    return first.length > 0 || wishes.has(one) ? first : candidates(other);
  };
  const clear = either('arrival', 'end');
  const isTimeVague = clear.length === 0 && !wishes.has('arrival') && !wishes.has('end');
  const all = [
    isTimeVague ? candidates('arrival', vagueTime) : clear,
    either('size', 'duration'),
    candidates('server'),
  ];
  const [time, size, server] = all.map(([first]) => first);
  if (time === undefined || size === undefined || (wishes.has('server') && server === undefined))
    return undefined;
  const [one, other] = all.find(({ length }) => length > 1) ?? [];
  if (one !== undefined && other !== undefined)
    throw new Error(
      `both ${quoted(one.name)} and ${quoted(other.name)} could be the ${one.role}: choose with --column ${one.role}=NAME, or by its number`,
    );
  if (time.index === size.index)
    throw new Error(`--column: expected different columns for the ${time.role} and the ${size.role}`);
  if (wishes.has('server') && size.role === 'size')
    throw new Error(
      `--column server is for measured durations, and ${quoted(size.name)} is read as a size: give --column duration=NAME`,
    );
  return { time, size, server: size.role === 'duration' ? server : undefined, isTimeVague };
}
