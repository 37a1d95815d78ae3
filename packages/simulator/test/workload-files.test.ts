import { appendFileSync, truncateSync, writeFileSync } from 'node:fs';
import { gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import type { Recording } from '../src/workload/recording.ts';
import { openWorkload, recordingOf } from '../src/workload/workload.ts';
import { logLine, scratchFolder } from './workload-file.ts';

const { fileOf, folder } = scratchFolder();

const read = (content: string | Buffer, ...columns: string[]): Recording =>
  recordingOf(openWorkload(fileOf(content), columns));

const timesOf = ({ requests }: Recording): number[][] =>
  requests.map(({ arrivalMs, durationMs }) =>
    [arrivalMs, durationMs].map((ms) => Math.round(100 * ms) / 100),
  );

const plain = 'arrival_s,size_ms\n10,1200.5\n11.25,30\n';

test.each<[string, string | Buffer, ...string[]]>([
  ['plain', plain],
  ['gzip, of two files', Buffer.concat([plain.slice(0, 20), plain.slice(20)].map((part) => gzipSync(part)))],
  ['BOM and CRLF', `\ufeff${plain.replaceAll('\n', '\r\n')}`],
  ['UTF-16', Buffer.from(`\ufeff${plain}`, 'utf16le')],
  ['big-endian UTF-16', Buffer.from(`\ufeff${plain}`, 'utf16le').swap16()],
  ['semicolons and decimal commas', 'sep=;\nArrival (s);Size (ms)\n10;1.200,5\n11,25;30\n;\n'],
  ['a title, quotes and other columns', 'Monday\n\nnote,sizeMs,arrivalMs\n"a,\nb","1,200.5",0\n,"30",1250\n'],
  ['unsorted, with the header twice', 'start_ms\twork_us\n1250\t30000\nstart_ms\twork_us\n0\t1200500'],
  ['time zones', 'time,size_s\n2026-03-01T00:59:59.5+01:00,1.2005\n2026-02-28 19:00:00.750 -0500,0.03\n'],
  ['dates with dots', 'Start;Size in ms\n28.02.2026 23:59:59,5;1200,5\n1.3.2026 0:00:00,75;30\n'],
  ['epoch times', 'timestamp_ns,size_ms\n1772323200000000000,1200.5\n1772323201250000000,30\n'],
  ['units in two words', 'ArrivalMilliSeconds,size (uS)\n0,1200500\n1250,30000\n'],
  ['units in cells', 'arrival,size\n0 s,1.2005s\n1250 ms,30 ms\n'],
  ['times of the end', 'end_ms,size_ms\n1280,30\n1200.5,1200.5\n'],
  ['columns by name', 'ts,rt,size\n1.28,0.03,7\n1.2005,1.2005,7\n', 'end=ts:s', 'size=rt:s'],
  ['columns by number', 'a,0,1200.5\nb,1250,30\n', 'arrival=2:ms', 'size=3:ms'],
])('a table is read: %s', (_, content, ...columns) => {
  expect(timesOf(read(content, ...columns))).toEqual([
    [0, 1_200.5],
    [1_250, 30],
  ]);
});

test.each<[string | Buffer, string, ...string[]]>([
  ['arrival_s,size\n1,2\n', "'size' has no unit"],
  ['timestamp,size_ms\n1772323200,2\n', "'timestamp' has no unit"],
  ['arrival_s,size_bytes\n1,2\n', 'a header such as arrival_s,size_ms'],
  ['arrival_s,size_ms\n1,2 kB\n', "line 2: expected a number from 0 such as 1.5 in 'size_ms', got '2 kB'"],
  ['arrival_s,size_ms\n1,-2\n', 'line 2: expected a number from 0'],
  ['arrival_s,size_ms\n1,2\n3,\n', 'line 3: expected a number from 0'],
  ['arrival_s,size_ms\n1,2\n3,4,5\n', 'line 3: expected 2 cells'],
  ['arrival_s;size_ms\n1;1.200\n', "line 2: '1.200' could have decimals or thousands"],
  ['arrival_s,size_ms\n1,"1,200"\n', "line 2: '1,200' could have decimals or thousands"],
  ['arrival;size\n1s;1.500s\n', "line 2: '1.500s' could have decimals or thousands"],
  ['arrival_s\tsize_ms\n1\t120\n2\t1.200\n', "line 3: '1.200' could have decimals or thousands"],
  [
    Buffer.from('arrival_s,took (µs)\n1,2\n', 'latin1'),
    'the table is not valid UTF-8. Save it as UTF-8',
    'size=2',
  ],
  [Buffer.from(plain, 'utf16le').swap16(), 'UTF-16 without a byte order mark'],
  [Buffer.from(logLine(0, 1), 'utf16le'), 'UTF-16 without a byte order mark'],
  ['arrival_s,ticks (100 ns)\n1,2\n', "'2' has no unit", 'size=2'],
  [plain, 'expected different columns', 'arrival=1', 'size=1'],
  ['arrival_s,size_ms,host\n1,2,a\n', '--column server is for measured durations', 'server=host'],
  ['arrival_s;size_ms\n1;2,5\n2;2.5\n', 'line 3: expected a number from 0 such as 1,5'],
  ['start,size_ms\n01/02/2026 10:00,1\n', 'a time such as 2026-03-01T14:05:09.250Z'],
  ['start,size_ms\n2026-02-30T10:00Z,1\n', 'line 2: expected a number'],
  ['start,size_ms\n2026-02-01T10:00Z,1\n2026-02-01T10:00,1\n', "line 3: 'start' mixes dates with"],
  ['time_s,timestamp_s,size_ms\n1,2,3\n', "both 'time_s' and 'timestamp_s' could be the arrival"],
  ['time_s,size_ms\n20260301140559,1\n20260301140600,1\n', 'line 2: expected a time such as'],
  ['end_s,duration_ms,server\n1,2,a\n2,2,NA\n', "line 3: expected a server in 'server', got 'NA'"],
  ['arrival_s,size_ms\n0,1\n1772323200,1\n', 'at most 366 days'],
  ['arrival_s,size_ms\n1,\x1b[2J\n', "got '?[2J'"],
  ['arrival_s,size_ms\n', 'no requests below the header'],
  [plain, "with 'host'", 'server=host'],
  [plain, 'expected the unit s, ms, us or ns', 'size=size_ms:kB'],
  [gzipSync(plain).subarray(0, -12), 'unexpected end of file'],
  ['{"level":40,"msg":"request failed","status":502}\n', 'record with --access-log instead'],
  [`${logLine(0, 1)}\n${logLine(1, 1, { pool: 'Other' })}`, "expected one pool, got 'Web' and 'Other'"],
  [logLine(0, 1, { mode: 'udp' }), 'UDP flows'],
  [logLine(0, 1, { outcome: 'no-server' }), 'no request in it was served'],
])('%j is refused', (content, message, ...columns) => {
  expect(() => read(content, ...columns)).toThrow(message);
});

test('what is no file, or too large, is refused before it is read', () => {
  expect(() => openWorkload(folder)).toThrow('expected a regular file');
  const sparse = fileOf('');
  truncateSync(sparse, 2 ** 30 + 1);
  expect(() => openWorkload(sparse)).toThrow('at most 1 GiB');
});

test('a table warns of what would mislead', () => {
  expect(read('time_s,duration_ms\n1,2\n')).toMatchObject({
    notes: [expect.any(String), expect.stringContaining("--column end='time_s'")],
    warnings: [expect.stringContaining('the durations include any waiting')],
  });
  expect(read('0,1\n5,20\n', 'arrival=1:s', 'size=2:ms').warnings).toEqual([
    expect.stringContaining('may only number the columns'),
  ]);
  expect(read(`arrival_s,size_ms\n${'1,2\n2,2\n'.repeat(50)}`).warnings).toEqual([
    expect.stringContaining('100 requests have only 2 different times'),
  ]);
});

test('an access log is read among other lines, and says what it has left out', () => {
  const recording = read(
    [
      'Web is at 127.0.0.1:8000',
      '{"level":40,"msg":"server avoided"}',
      `Mar 01 host rserpool[7]: ${logLine(10, 50, { server: '10.0.0.10:80' })}`,
      logLine(0, 500, { attempts: 2, waitMs: 400, serverMs: 100, method: 'POST', server: '10.0.0.9:80' }),
      logLine(20, 1, { outcome: 'no-server', status: 503, server: undefined }),
      logLine(30, 1, { status: 503, server: '10.0.0.9:80' }),
      logLine(40, 1, { outcome: 'refused', status: 400 }),
      logLine(50, 9_000, { status: 101 }),
      logLine(60, 70).slice(0, -2),
    ].join('\r\n'),
  );
  expect(recording.servers).toEqual(["'10.0.0.9:80'", "'10.0.0.10:80'"]);
  expect(recording.requests).toMatchObject([
    { arrivalMs: 0, waitMs: 400, durationMs: 100, server: 0, wasServed: true, isRepeatable: false },
    { arrivalMs: 10, durationMs: 50, server: 1, wasServed: true, isRepeatable: true },
    { arrivalMs: 20, server: -1, wasServed: false },
    { arrivalMs: 30, server: 0, wasServed: false },
  ]);
  expect(recording.notes.join(' ')).toMatch(/damaged lines: 3.*proxy refused: 1.*WebSockets: 1/);
  expect(recording.warnings).toEqual([]);
});

test('an access log warns where its times are not work', () => {
  const connection = { mode: 'tcp', method: undefined, status: undefined };
  expect(read(logLine(0, 9, connection)).warnings).toEqual([expect.stringContaining('idle time as work')]);
  expect(read(logLine(0, 100, { serverMs: 10 })).warnings).toEqual([expect.stringMatching(/^90 % /)]);
});

test.each(['log', 'MESSAGE'])('an access log is read from the field %s of another log', (field) => {
  expect(timesOf(read(JSON.stringify({ [field]: `${logLine(0, 5)}\n` })))).toEqual([[0, 5]]);
});

test('an access log warns of lines that are repeated or lost', () => {
  const lines = `${logLine(0, 5)}\n${logLine(0, 6)}\n${logLine(1, 6)}\n`;
  expect(read(lines).warnings).toEqual([]);
  expect(read(lines + lines).warnings).toEqual([expect.stringMatching(/^3 requests are there twice/)]);
  expect(read(`${lines}systemd-journald[3]: Suppressed 812 messages from proxy.service`).warnings).toEqual([
    expect.stringContaining('journald has suppressed'),
  ]);
});

test('a log may grow while it is replayed, but not change', () => {
  const path = fileOf(`${logLine(0, 5)}\n`);
  const workload = openWorkload(path);
  const readAgain = (): Recording => {
    read(plain); // only the last file stays in memory
    return recordingOf(workload);
  };
  appendFileSync(path, `${logLine(1, 6)}\n`);
  expect(timesOf(readAgain())).toEqual([[0, 5]]);
  writeFileSync(path, `${logLine(0, 7)}\n`);
  expect(readAgain).toThrow('it has changed while it was replayed');
});
