// Reads logs whose lines have named fields, which are chosen as the columns of a table are.
import { dateOf } from './csv-cells.ts';
import { type Column, columnsOf, columnsText, wishesOf } from './csv-columns.ts';
import { millisecondsOf } from './csv-table.ts';
import type { LogFormat } from './recording.ts';

/** Nested fields have names such as `upstream.address`. */
export function jsonFieldsOf(text: string): Partial<Record<string, string>> {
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

/** The best first. Other programs use `request_time` with other units, so only nginx's names of times vouch for it. */
const nginxColumns = [
  ['end=msec:s', 'end=time_iso8601', 'end=time_local'],
  ['duration=upstream_response_time:s', 'duration=request_time:s'],
  ['server=upstream_addr'],
];

/** nginx writes a value for each attempt, also across internal redirects, and `-` for none. */
const attemptsOf = (value = ''): string[] => value.split(/, | : /).map((each) => (each === '-' ? '' : each));

/** @returns undefined unless the fields have a time and a duration @throws Error */
export function fieldFormat(
  names: string[],
  given: readonly string[],
  fieldsOf = jsonFieldsOf,
): LogFormat | undefined {
  const known = nginxColumns.map((all) => all.find((each) => names.includes(each.split(/[=:]/)[1] ?? '')));
  const isNginx = known[0] !== undefined && !given.some((each) => /^(arrival|size)=/.test(each));
  const wishes = wishesOf([...known.flatMap((each) => (isNginx && each ? each : [])), ...given]);
  const columns = columnsOf(names, wishes);
  if (columns === undefined || columns.isTimeVague) return undefined;
  const { time, size, server } = columns;
  const statusName = wishes.get('status')?.name ?? names.find((name) => /(^|\.)status(_?code)?$/i.test(name));
  const methodName = names.find((name) => /method$/i.test(name)) ?? 'request';
  const read: LogFormat['read'] = (text, line) => {
    const fields = fieldsOf(text);
    const cell = ({ index }: Column): string => fields[names[index] ?? ''] ?? '';
    const status = parseInt(attemptsOf(fields[statusName ?? '']).at(-1) ?? '');
    const [durations, address] = [attemptsOf(cell(size)), server && attemptsOf(cell(server)).at(-1)];
    if (cell(time) === '' || (cell(size) === '' && (!status || address))) return undefined;
    if (durations.join('') === '' || (address === '' && !(status >= 500))) return 'local';
    const stampMs = dateOf(cell(time))?.ms ?? millisecondsOf(line, cell(time), time, '.');
    if (stampMs > 1e13) throw new Error(`line ${line}: the time is centuries away, so its unit is wrong`);
    const attemptsMs = durations.map((each) => (each ? millisecondsOf(line, each, size, '.') : 0));
    const totalMs = attemptsMs.reduce((sum, each) => sum + each);
    const hasBoth = size.name === 'upstream_response_time';
    const withClientMs = (hasBoth && 1_000 * Number(fields['request_time'])) || totalMs;
    const connectMs = 1_000 * Number(attemptsOf(fields['upstream_connect_time']).at(-1)) || 0;
    // While all its servers are down, nginx writes the name of their group, which has no port.
    const isNone = address === '' || (status === 502 && address?.includes(':') === false);
    return {
      stampMs,
      totalMs,
      status,
      server: isNone ? undefined : address,
      pool: fields['proxy_upstream_name'] ?? fields['proxy_host'] ?? '',
      arrivalMs: time.role === 'end' ? stampMs - withClientMs : stampMs,
      waitMs: totalMs - (attemptsMs.at(-1) ?? 0) + (hasBoth ? connectMs : 0),
      method: fields[methodName]?.split(' ', 1)[0] ?? 'GET',
    };
  };
  return { title: () => `the log of one pool, with ${columnsText(columns)}`, columns, read };
}
