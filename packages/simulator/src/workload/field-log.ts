// Reads logs whose lines have named fields, which are chosen as the columns of a table are.
import { sum } from '../scenario.ts';
import { dateOf } from './csv-cells.ts';
import { type Column, columnsOf, columnsText, poolIndexOf, wishesOf } from './csv-columns.ts';
import { millisecondsOf } from './csv-table.ts';
import type { LogEntry, LogFormat } from './recording.ts';

export type Fields = Partial<Record<string, string>>;

/** Interprets what only one proxy's statuses and fields tell about a request. `local` means that it was not meant for a server. */
export type DetailsOf = (status: number, fields: Fields) => Partial<LogEntry> | 'local';

/** The status that nginx invented for a client that has left before the response. Other proxies have adopted it. */
export const clientClosedRequest = 499;

/** For nginx, which writes 000 if it has sent no response, and for logs of unknown origin. */
function usualDetailsOf(status: number): Partial<LogEntry> {
  return status === clientClosedRequest || status === 0 ? { outcome: 'client-left' } : {};
}

/** What AWS ALB writes if no server has answered. */
export const noDuration = '-1';

/** Nested fields have names such as `upstream.address`. */
export function jsonFieldsOf(text: string): Fields {
  const entriesOf = (value: object | string | number | null, path: string): [string, string][] =>
    typeof value === 'object'
      ? Object.entries(value ?? {}).flatMap(([key, each]) => entriesOf(each as object, `${path}.${key}`))
      : [[path.slice(1), String(value)]];
  try {
    return Object.fromEntries(entriesOf(JSON.parse(/\{.*/s.exec(text)?.[0] ?? '{}') as object, ''));
  } catch {
    return {};
  }
}

/** @throws Error */
export function rejectJsonArray(lines: readonly string[]): void {
  if (/^\s*\[\s*\{/.test(lines.join(''))) throw new Error("expected one object in each line: jq -c '.[]'");
}

/** The best first. Other programs use `request_time` with other units, so only nginx's names of times vouch for it. */
const nginxColumns = [
  ['end=msec:s', 'end=time_iso8601', 'end=time_local'],
  ['duration=upstream_response_time:s', 'duration=request_time:s'],
  ['server=upstream_addr'],
];

/** nginx separates upstream groups like this, after an internal redirect. */
const redirect = ' : ';

/** The values of one upstream group. nginx writes one for each attempt, and `-` for none. */
function attemptsOf(value = '', group = 0): string[] {
  return (value.split(redirect)[group] ?? '').split(', ').map((each) => (each === '-' ? '' : each));
}

const lastAttemptOf = (value: string | undefined, group = 0): string => attemptsOf(value, group).at(-1) ?? '';

/** nginx clears the name when it redirects a request to a local file. */
function poolOf(fields: Fields): string | undefined {
  const name = fields['proxy_upstream_name'] ?? fields['proxy_host'];
  return name === '' || name === '-' ? undefined : name;
}

/** The upstream requests after the first. @param groupsMs the durations of their attempts */
function redirectsOf(
  first: LogEntry,
  fields: Fields,
  addresses: string,
  groupsMs: readonly number[][],
): LogEntry[] {
  return groupsMs.map((attemptsMs, index) => {
    const status = parseInt(lastAttemptOf(fields['upstream_status'], index + 1) || (fields['status'] ?? ''));
    return {
      arrivalMs: first.arrivalMs + first.totalMs + sum(groupsMs.slice(0, index).flat()),
      stampMs: first.stampMs,
      totalMs: sum(attemptsMs),
      waitMs: sum(attemptsMs.slice(0, -1)),
      server: lastAttemptOf(addresses, index + 1),
      status,
      method: 'GET', // nginx changes the method, except for named locations
      ...usualDetailsOf(status),
    };
  });
}

/** @returns undefined unless the fields have a time and a duration @throws Error */
export function fieldFormat(
  names: string[],
  given: readonly string[],
  fieldsOf = jsonFieldsOf,
  detailsOf: DetailsOf = usualDetailsOf,
): LogFormat | undefined {
  const known = nginxColumns.map((all) => all.find((each) => names.includes(each.split(/[=:]/)[1] ?? '')));
  const isNginx = known[0] !== undefined && !given.some((each) => /^(arrival|size)=/.test(each));
  const wishes = wishesOf([...known.flatMap((each) => (isNginx && each ? each : [])), ...given]);
  const columns = columnsOf(names, wishes);
  if (columns === undefined || columns.isTimeVague) return undefined;
  const { time, size, server } = columns;
  const statusName = wishes.get('status')?.name ?? names.find((name) => /(^|\.)status(_?code)?$/i.test(name));
  const methodName = names.find((name) => /method$/i.test(name)) ?? 'request';
  const pathName = names.find((name) => /^(request[._]?)?(path|ur[il])$/i.test(name)) ?? '';
  const serviceName = names[poolIndexOf(names, wishes, columns)] ?? '';
  const read: LogFormat['read'] = (text, line) => {
    const fields = fieldsOf(text);
    const cell = ({ index }: Column): string => fields[names[index] ?? ''] ?? '';
    const isRedirected = [size, server].some((column) => column && cell(column).includes(redirect));
    // After a redirect, $status and $proxy_host describe the last group.
    const firstStatus = isRedirected ? fields['upstream_status'] : undefined;
    const status = parseInt(lastAttemptOf(firstStatus ?? fields[statusName ?? '']));
    const [durations, address] = [attemptsOf(cell(size)), server && lastAttemptOf(cell(server))];
    if (cell(time) === '' || (cell(size) === '' && (!status || address))) return undefined;
    const details = detailsOf(status, fields);
    const isProxysOwn = address === '' && !(status >= 500);
    if (details === 'local' || durations.join('') === '') return 'local';
    if (isProxysOwn && details.idleKind === undefined) return 'local';
    const stampMs = dateOf(cell(time))?.ms ?? millisecondsOf(line, cell(time), time, '.');
    if (stampMs > 1e13) throw new Error(`line ${line}: the time is centuries away, so its unit is wrong`);
    const msOf = (each: string): number =>
      each === '' || each === noDuration ? 0 : millisecondsOf(line, each, size, '.');
    const attemptsMs = durations.map(msOf);
    const totalMs = sum(attemptsMs);
    const laterGroupsMs = cell(size)
      .split(redirect)
      .slice(1)
      .map((group) => attemptsOf(group).map(msOf));
    const hasBoth = size.name === 'upstream_response_time';
    const requestMs = hasBoth ? 1_000 * Number(fields['request_time']) : NaN;
    const withClientMs = requestMs > 0 ? requestMs : totalMs + sum(laterGroupsMs.flat());
    const connectMs = Math.max(0, 1_000 * Number(lastAttemptOf(fields['upstream_connect_time']))) || 0;
    // While all its servers are down, nginx writes the name of their group, which has no port.
    const isNone = address === '' || ((status === 502 || isRedirected) && address?.includes(':') === false);
    const entry: LogEntry = {
      stampMs,
      totalMs,
      status,
      outcome: isNone || cell(size) === noDuration ? 'failed' : undefined,
      server: isNone ? undefined : address,
      pool: isRedirected || wishes.has('pool') ? undefined : poolOf(fields),
      service: fields[serviceName],
      arrivalMs: time.role === 'end' ? stampMs - withClientMs : stampMs,
      waitMs: totalMs - (attemptsMs.at(-1) ?? 0) + (hasBoth ? connectMs : 0),
      method: fields[methodName]?.split(' ', 1)[0] ?? 'GET',
      path: fields[pathName] ?? fields['request']?.split(' ', 2)[1],
      ...details,
    };
    if (!isRedirected) return entry;
    return { ...entry, redirects: redirectsOf(entry, fields, server ? cell(server) : '', laterGroupsMs) };
  };
  const lackedByRedirects = ['$upstream_response_time', '$upstream_status'].filter(
    (variable) => !names.includes(variable.slice(1)),
  );
  return {
    title: () => `the log of one pool, with ${columnsText(columns)}`,
    columns,
    lackedByRedirects,
    read,
  };
}
