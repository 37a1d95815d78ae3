import { gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import type { Recording } from '../src/workload/recording.ts';
import { openWorkload, recordingOf } from '../src/workload/workload.ts';
import { proxyLines, proxyLogOf } from './proxy-logs.ts';
import { scratchFolder } from './workload-file.ts';

const { fileOf } = scratchFolder();

const read = (content: string | Buffer, format?: string, ...columns: string[]): Recording =>
  recordingOf(openWorkload(fileOf(content), columns, format));

const rowsOf = ({ requests }: Recording): string[] =>
  requests.map((each) =>
    [
      ...[each.arrivalMs, each.waitMs, each.durationMs].map(Math.round),
      each.server,
      each.wasServed,
      each.isRepeatable,
    ].join(' '),
  );

/** A GET, a POST that waited for its server, a client that left, and a request that found no server. */
const expected = [
  '0 0 100 0 true true',
  '200 30 50 1 true false',
  '400 0 70 0 false true',
  '600 0 0 -1 false true',
];

const haproxy = [
  '00.000] web~ app/a 0/0/0/99/100 200 9 - - ---- 1/1/0/0/0 0/0 {a b|c} "GET / HTTP/1.1"',
  '00.190] web app/b 10/20/10/50/90 201 9 - - --VN 1/1/0/0/+1 0/3 "POST / HTTP/1.1" 0/0/0/0/0 a/TLSv1.3/X',
  '00.400] web app/a 0/0/0/-1/70 -1 0 - - CH-- 1/1/0/0/0 0/0 "GET / HTTP/1.1"',
  '00.600] web app/<NOSRV> 0/-1/-1/-1/0 503 9 - - SC-- 1/1/0/0/0 0/0 "GET / HTTP/1.1"',
  '00.700] web web/<STATS> 0/0/0/0/0 200 9 - - LR-- 1/1/0/0/0 0/0 "GET /stats HTTP/1.1"',
  '00.800] web app/a 0/0/0/1/9000 101 9 - - ---- 1/1/0/0/0 0/0 "GET /ws HTTP/1.1"',
].map((rest) => `::1:5000 [01/Mar/2026:10:00:${rest}`);

const names = ['msec', 'request', 'status', 'request_time', 'upstream_addr', 'upstream_response_time'];
const values = [
  ['1772359200.900', 'GET /a\\"b HTTP/1.1', '200', '0.900', 'a:80', '0.100'],
  ['1772359200.280', 'POST / HTTP/1.1', '201', '0.080', 'a:80, a:80, b:80', '0.010, 0.020, 0.050'],
  ['1772359200.470', 'GET / HTTP/1.1', '499', '0.070', 'a:80', '0.070'],
  ['1772359200.600', 'GET / HTTP/1.1', '502', '0.000', 'app', '0.000'],
  ['1772359200.700', 'GET /logo.png HTTP/1.1', '200', '0.000', '-', '-'],
];
const format = '$msec "$request" $status $request_time $upstream_addr $upstream_response_time';
const written = (by: string): string[] =>
  values.map((row) => by.replace(/\$(\w+)/g, (_, name: string) => row[names.indexOf(name)] ?? ''));
const nginx = written(format);
const json = values.map((row) =>
  JSON.stringify(Object.fromEntries(names.map((name, index) => [name, row[index]]))),
);

test.each<[string, (lines: string[]) => string | Buffer]>([
  ['plain', (lines) => lines.join('\n')],
  ['BOM, CRLF and gzip', (lines) => gzipSync(`\ufeff${lines.join('\r\n')}\r\n`)],
  ['CR', (lines) => lines.join('\r')],
  ['mixed line ends', (lines) => lines.join('\r').replace('\r', '\n')],
  ['UTF-16', (lines) => Buffer.from(`\ufeff${lines.join('\r\n')}`, 'utf16le')],
  ['a stray byte', (lines) => Buffer.from(lines.join('\n').replaceAll('POST /', 'POST /\xe9'), 'latin1')],
  ['syslog', (lines) => lines.map((line) => `Mar  1 10:00:00 lb proxy[7]: ${line}\n`).join('')],
  ['Compose', (lines) => lines.map((line) => `lb-1  | ${line}\n`).join('')],
  ['Docker', (lines) => lines.map((line) => JSON.stringify({ log: `${line}\n` })).join('\n')],
])('HAProxy, nginx and its JSON tell the same: %s', (_, saved) => {
  for (const recording of [read(saved(haproxy)), read(saved(nginx), format), read(saved(json))]) {
    expect(rowsOf(recording)).toEqual(expected);
    expect(recording.warnings).toEqual([]);
  }
});

test('a log in UTF-16 without a mark is refused for its encoding, not its format', () => {
  expect(() => read(Buffer.from(nginx.join('\n'), 'utf16le'), format)).toThrow('Save it as UTF-8');
});

test.each([
  [`log_format main escape=json '${format.replace(' $status', ` ' # the user's\n  '\${status}`)}';`, format],
  [`log_format main "${format.replaceAll('"', '\\"')}";`, format],
  [format.replaceAll(' ', '\\t'), format.replaceAll(' ', '\t')],
  [format.replaceAll('"', ''), format.replaceAll('"', '')],
  [format.replaceAll(' ', ','), format.replaceAll(' ', ',')],
])('the format may be %s', (given, used) => {
  expect(rowsOf(read(written(used).join('\n'), given))).toEqual(expected);
});

test("a user's name may have spaces, and connecting is no work", () => {
  const given = '$remote_user [$msec] $upstream_connect_time $upstream_response_time';
  expect(rowsOf(read('Ann Lee [1772359200.900] -, 0.002 0.010, 0.050', given))).toEqual([
    '0 12 48 -1 true true',
  ]);
});

test('after an internal redirect, the last attempt of the first upstream group counts', () => {
  const lines = [
    '1772359200.500 200 files a:80, b:80 : f:80 502, 200 : 200 0.020, 0.080 : 0.400',
    '1772359200.250 200 app a:80 200 0.050',
    '1772359200.440 200 spare a:80 : s:80, t:80 500 : 502, 200 0.010 : 0.010, 0.020',
    '1772359200.630 200 spare app : s:80 502 : 200 0.000 : 0.030',
  ];
  const given = '$msec $status $proxy_host $upstream_addr $upstream_status $upstream_response_time';
  const recording = read(lines.join('\n'), given);
  expect(rowsOf(recording)).toEqual([
    '0 20 80 1 true true',
    '200 0 50 0 true true',
    '400 0 10 0 false true',
    '600 0 0 -1 false true',
  ]);
  expect(recording.servers).toEqual(["'a:80'", "'b:80'"]);
  expect(recording.warnings).toEqual([]);
  expect(recording.notes).toContainEqual(expect.stringContaining('redirected 3 of 4 requests'));
});

test("a redirect to one of the pool's servers is a further request", () => {
  const log =
    '1772359200.500 200 a:80 : f:80 : a:80, b:80 0.100 : 0.200 : 0.050, 0.150\n1772359200.700 200 b:80 0.100';
  const recording = read(log, '$msec $status $upstream_addr $upstream_response_time');
  expect(rowsOf(recording)).toEqual([
    '0 0 100 0 true true',
    '300 50 150 1 true true',
    '600 0 100 1 true true',
  ]);
  expect(recording.warnings).toEqual([expect.stringContaining('add $upstream_status to')]);
});

test.each(proxyLines)('$title is read by its recipe, which the errors name', ({ recipe, lineOf }) => {
  const log = proxyLogOf(lineOf);
  for (const saved of [log, `\ufeff${log.replaceAll('\n', '\r\n')}`, log.replace(/^(?=.)/gm, 'lb-1  | ')]) {
    const recording = read(saved, recipe);
    expect(rowsOf(recording)).toEqual([
      '0 0 100 0 true true',
      '1000 0 50 1 true false',
      '2000 0 0 -1 false true',
    ]);
    expect(recording.warnings).toEqual([]);
  }
  for (const wrong of [undefined, format, recipe === 'alb' ? 'envoy' : 'alb'])
    expect(() => read(log, wrong)).toThrow(`give --log-format ${recipe} (docs/tools/log-replay.md#logs)`);
});

test.each(proxyLines)('$title warns of two services', ({ recipe, lineOf }) => {
  expect(read(proxyLogOf(lineOf, 'search'), recipe).warnings).toEqual([
    expect.stringMatching(/2 services.*cart.*search/),
  ]);
});

test("Caddy's default log is rejected with the directive that it lacks, and --column changes a recipe", () => {
  const line = '{"logger":"http.log.access","ts":1772359200.5,"duration":40,"status":200,"to":"a:80"}';
  expect(() => read(line, 'caddy')).toThrow('log_append upstream');
  const withError = `${line}\n${line.replace('access', 'error')}`;
  expect(rowsOf(read(withError, 'caddy', 'server=to', 'duration=duration:ms'))).toEqual([
    '0 0 40 0 true true',
  ]);
});

test.each(['upstream_response_time', 'request_time', 'took'])(
  '-1 in the variable %s is a request without an answer',
  (name) => {
    const log = '1772359200.100 200 a:80 0.100\n1772359200.300 460 a:80 -1\n1772359200.400 301 - -1';
    expect(rowsOf(read(log, `$msec $status $upstream_addr $${name}`, `duration=${name}:s`))).toEqual([
      '0 0 100 0 true true',
      '300 0 0 0 false true',
    ]);
  },
);

test('two names are two services only if their servers differ', () => {
  const warningsOf = (heading: string, routes: string[], ...columns: string[]): readonly string[] => {
    const rows = Array.from({ length: 400 }, (_, index) => `${index},1,${routes[index % routes.length]}`);
    return read(
      `end_s,duration_ms,${heading},server\n${rows.join('\n')}\n400,1,rare,a`,
      undefined,
      ...columns,
    ).warnings;
  };
  const warned = [expect.stringContaining("'www' 200, 'api' 200, 'rare' 1")];
  expect(warningsOf('pool', ['www,a', 'www,b', 'api,a', 'api,b'])).toEqual([]);
  expect(warningsOf('pool', ['www,a', 'www,b', 'api,b', 'api,c'])).toEqual(warned);
  expect(warningsOf('app', ['www,a', 'api,b'], 'pool=app')).toEqual(warned);
  expect(() => warningsOf('app', ['www,a'], 'pool=ap')).toThrow("'app', 'server', got 'ap'");
});

test('any JSON is read by the names of its fields', () => {
  const line = (at: string, ns: number, code: number): string =>
    JSON.stringify({ log: 'access', at: `2026-03-01T10:00:0${at}Z`, size: 7, to: { ns, name: 'a' }, code });
  const columns = ['arrival=at', 'duration=to.ns:ns', 'server=to.name', 'status=code'];
  const recording = read(
    ['{"msg":"up"}', line('0.5', 2e7, 200), line('1', 1e6, 500)].join('\n'),
    undefined,
    ...columns,
  );
  expect(rowsOf(recording)).toEqual(['0 0 20 0 true true', '500 0 1 0 false true']);
});

test.each<[string, string, string?]>([
  [nginx.join('\n'), 'give that as --log-format'],
  [nginx.join('\n'), 'add "$msec $request_time', 'combined'],
  [nginx.join('\n'), 'no line both fits', '$msec "$request" $status $request_time'],
  ['::1:5 [01/Mar/2026:10:00:00.000] web app/a 0/0/5 9 -- 1/1/0/0/0 0/0', 'set "option httplog"'],
  [haproxy.join('\n').replace('/100', '/+100'), 'remove "option logasap"'],
  [haproxy.join('\n').replace('app/b', 'api/b'), "expected one pool, got 'app' and 'api'"],
  ['{"end_s":1772359200900,"duration_ms":2}', 'its unit is wrong'],
  [`[${json.join()}]`, 'jq -c'],
  [`[${json.join()}]`, 'jq -c', 'envoy'],
  ['{"end_s":1,"took":2}', 'the fields of this JSON are unknown'],
  ['{"ts":1.5,"duration_ms":2}', "from 'ts', 'duration_ms'"],
])('a log that lacks something is refused with the remedy (%#)', (content, message, given) => {
  expect(() => read(content, given)).toThrow(message);
});

test('a log warns of the fields that it lacks, and of lines that do not fit', () => {
  expect(read('1772359200.900 0.100\nother', '$msec $request_time').warnings.join()).toMatch(
    /\$upstream_addr.*\$status.*many lines/,
  );
});

test.each<[string, (second: number) => string, string?]>([
  ['', (second) => `[01/Mar/2026:10:00:0${second} +0100] 0.010`, '[$time_local] $request_time'],
  ['', (second) => `{"start_s":177235920${second},"size_ms":10}`],
  ['arrival,size_ms\n', (second) => `2026-03-01T10:00:0${second}Z,10`],
])('whole seconds are no bursts (%#)', (header, lineOf, given) => {
  const lines = Array.from({ length: 500 }, (_, index) => lineOf(Math.floor(index / 100)));
  const { requests, warnings } = read(header + lines.join('\n'), given);
  const gapsMs = requests.map(({ arrivalMs }, index) => arrivalMs - (requests[index - 1]?.arrivalMs ?? 0));
  expect(Math.max(...gapsMs)).toBeLessThan(100);
  expect(requests.at(-1)?.arrivalMs).toBeGreaterThan(4_900);
  expect(warnings).toContainEqual(expect.stringContaining('$msec'));
});
