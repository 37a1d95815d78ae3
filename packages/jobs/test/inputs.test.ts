import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import type { CommandLine } from '../src/client/command-line.ts';
import { openJobLog } from '../src/client/job-log-file.ts';
import { TextTable } from '../src/client/text-table.ts';
import { usableCpus } from '../src/element/usable-cpus.ts';
import { allowedSigners } from '../src/engine/allowed-keys.ts';
import { jobLogHeader, remainingJobs } from '../src/engine/job-log.ts';
import { tableHeader } from '../src/engine/job-results.ts';
import { variablesFor } from '../src/engine/job-variables.ts';
import { maxCommandBytes, planJob } from '../src/engine/plan-jobs.ts';
import { runJobs } from '../src/run-jobs.ts';

const directory = mkdtempSync(join(tmpdir(), 'rserpool-inputs-'));
afterAll(() => rmSync(directory, { recursive: true }));

async function plan(content: string | Buffer, command: string, line: Partial<CommandLine>) {
  writeFileSync(join(directory, 'in'), content);
  const result = { commands: '', told: '' };
  await runJobs(
    { words: [command, '::::', 'in'], ...line },
    {
      directory,
      isDryRun: true,
      tell: (text) => (result.told += text),
      write: (_, data) => Promise.resolve(void (result.commands += Buffer.from(data).toString())),
    },
  );
  return result;
}

describe.each([{ csv: true }, { colsep: ',' }])('a table as people save it, with %j', (options) => {
  const clean = 'site,seed\nKöln,7\nx,8\n';
  const commands = "m 'Köln' 7\nm x 8\n";
  const read = (content: string | Buffer) =>
    plan(content, 'm {site} {seed}', { ...options, hasHeader: true });

  test.each(
    Object.entries({
      CRLF: clean.replaceAll('\n', '\r\n'),
      CR: clean.replaceAll('\n', '\r'),
      'LF and CRLF': 'site,seed\nKöln,7\r\nx,8\r',
      'CR CR LF': clean.replaceAll('\n', '\r\r\n'),
      'the CRs that paste leaves in joined CRLF files': 'site\r,seed\r\nKöln\r,7\r\nx\r,8\r\n',
      'no-break spaces': clean.replaceAll(',', ',\u00a0'),
      'a byte order mark': `\uFEFF${clean}`,
      'UTF-16': Buffer.from(`\uFEFF${clean}`, 'utf16le'),
      spaces: clean.replaceAll(',', ' , '),
      'blank rows': `\n${clean.replace('x', ',\n \nx')}\n`,
      'no last line break': clean.trim(),
    }),
  )('%s gives the same jobs', async (_, content) => {
    expect(await read(content)).toMatchObject({ commands });
  });

  test.each([
    ['in is not valid UTF-8. Save it as UTF-8', Buffer.from(clean, 'latin1')],
    ['save the file as UTF-8', Buffer.from(clean.replace('ö', 'o'), 'utf16le')],
    ['line 2: a value contains a CR', 'site,seed\nKöln,7\rx,8\r\n'],
    ['the separator seems to be ";"', clean.replaceAll(',', ';')],
    ['title', `Sweep of May\n${clean}`],
    ['{site} is no column: the header has "Sweep", ""', `Sweep,\n${clean}`],
    ['line 3: not as many columns', clean.replace('x', 'x,y')],
    ['the header comes again', clean + clean],
    ['several columns are named {site}', 'site,site,seed\n1,2,3\n'],
    ['quote', clean.replace('x', '"x')],
    ['NUL', clean.replace('x', '\0')],
    ['too long', clean.replace('x', 'x'.repeat(200_000))],
  ])('says: %s', async (cause, content) => {
    await expect(read(content)).rejects.toThrow(cause);
    await expect(read(content)).rejects.toThrow(/^\[invalid-argument\] [^[]/);
  });

  test('quotes are read, or named', async () => {
    const reading = read(clean.replace(/[^,\n]+/g, '"$&"'));
    if ('csv' in options) expect(await reading).toMatchObject({ commands });
    else await expect(reading).rejects.toThrow('--csv');
  });
});

test('quoted cells can span lines, also several in one row', async () => {
  const { commands } = await plan('"a\n\n""b""\nc","d\n" , e\nf,"\n""g",h\n', 'm', { csv: true });
  expect(commands).toBe(`m 'a\n\n"b"\nc' 'd\n' e\nm f '\n"g' h\n`);
});

// Parsing the open record again for each line would take many minutes.
test.each([120_000, 200_000])(
  'an unclosed quote before %i lines is reported at its own line',
  async (count) => {
    const reading = plan(`a\n"b\n${'\n'.repeat(count)}`, 'm', { csv: true });
    await expect(reading).rejects.toThrow('line 2: a quote is never closed');
  },
);

test('a list keeps its blank lines and spaces, as in GNU parallel, but says so', async () => {
  const { commands, told } = await plan('\uFEFFa \r\n\r\n', 'm', {});
  expect(commands).toBe("m 'a '\nm ''\n");
  expect(told).toMatch(/line 1: spaces.*line 2: a blank line/);
});

test('a CR inside a line of a list makes no second job', async () => {
  await expect(plan('a\r.txt\nb\r.txt\n', 'm', {})).rejects.toThrow('in, line 1: a value contains a CR');
});

test.each(['\0', '\n'])('values that end with %j keep their CRs', async (delimiter) => {
  const { commands } = await plan(['a\rb\r', 'c', ''].join(delimiter), 'm', { delimiter });
  expect(commands).toBe("m 'a\rb\r'\nm c\n");
});

test('U+FFFD is a character in a file, and a lost byte on the command line', async () => {
  expect(await plan('\uFFFD\n', 'm', {})).toMatchObject({ commands: "m '\uFFFD'\n" });
  await expect(plan('', '', { words: ['m', ':::', '\uFFFD'] })).rejects.toThrow('value 1: not UTF-8');
});

test('commands with as many values as fit have each value once', async () => {
  const values = Array.from({ length: 300 }, (_, index) => `${index}`.padEnd(999, 'x'));
  const { commands } = await plan(values.join('\n'), 'm', { grouping: {} });
  const lines = commands.trim().split('\n');
  expect(lines.map((line) => line.length <= maxCommandBytes)).toEqual([true, true, true]);
  expect(lines.flatMap((line) => line.split(' ').slice(1))).toEqual(values);
});

test('cells of results are no formulas', () => {
  const names = ['=1+1', '@x', '-2+3', '-0.5', 'a;=b'];
  expect(tableHeader('csv', { seq: 1, values: names, names })).toContain(`,'=1+1,'@x,'-2+3,-0.5,"a;=b",`);
});

describe('job logs', () => {
  const line = (seq: number, command: string): string => `${seq}\th\t1.0\t1.0\t0\t0\t0\t0\t${command}\n`;

  test('stored ones may have empty quotes, and spaces for line breaks', () => {
    const jobs = ["'a", 'b\nc', 'd\ne'].map((value, index) =>
      planJob({ command: 'm', inputs: [], returns: [] }, { seq: index + 1, values: [value], names: [] }),
    );
    const log = line(1, `m ''"'"'a'`) + line(2, "m 'b c'") + line(4, "m 'd e'");
    expect(remainingJobs(jobs, log)).toEqual([jobs[2]]);
  });

  test('a line that was cut off is removed, and another kind of file is left alone', () => {
    const path = join(directory, 'log');
    writeFileSync(path, jobLogHeader + line(1, 'echo 12').slice(0, -2));
    openJobLog(path).file.close();
    expect(readFileSync(path, 'utf8')).toBe(jobLogHeader);
    writeFileSync(path, 'my notes');
    expect(() => openJobLog(path)).toThrow('no job log');
    expect(readFileSync(path, 'utf8')).toBe('my notes');
  });

  test.each(['\r\n', '\r'])('one whose lines end with %j is kept', (end) => {
    const [path, log] = [join(directory, 'log'), (jobLogHeader + line(1, 'echo 12')).replaceAll('\n', end)];
    writeFileSync(path, log);
    openJobLog(path).file.close();
    expect(readFileSync(path, 'utf8')).toBe(log);
  });

  test('their table knows what a Map knows', () => {
    const [table, map] = [new TextTable(), new Map<string, number>()];
    for (let index = 0; index < 3_000; index++)
      for (const each of [table, map]) each.set(`${(index * index) % 2_003}`, index);
    const keys = Array.from({ length: 2_003 }, (_, key) => `${key}`);
    expect(keys.map((key) => table.get(key))).toEqual(keys.map((key) => map.get(key)));
  });
});

test('a job gets the variables that it names, but no others, and none of this machine', () => {
  const exported = { A: '1', B: '2', SECRET: 's', HOME: '/h', 'BASH_FUNC_f%%': '() { echo $B; }' };
  expect(Object.keys(variablesFor('f ${A} $HOME SECRET', ['C=3'], exported)).sort()).toEqual([
    'A',
    'B',
    'BASH_FUNC_f%%',
    'C',
  ]);
  expect(() => variablesFor('', ['MISSING'], exported)).toThrow('MISSING');
});

describe('options of a key are enforced, or its line is skipped', () => {
  const key = 'ssh-ed25519 AAAAC3';

  test.each([
    ['\uFEFF  ', 'dev@example.org'],
    ['restrict,no-pty ', 'dev@example.org'],
    ['expiry-time="20200101" ', 'dev@example.org valid-before="20200101"'],
    ['sk-team@example.org ', 'sk-team@example.org'],
    ['team namespaces="git" ', 'team namespaces="git"'],
  ])('%j', (before, expected) => {
    expect(allowedSigners([`${before}${key} dev@example.org`, ''])).toEqual({
      signers: `${expected} ${key}\n`,
      skipped: [],
    });
  });

  test.each([
    'restrict,command="a b"',
    `COMMAND="echo \\" ${key}"`,
    'from="10.0.0.1"',
    'environment="A=b"',
    'cert-authority',
    'verify-required',
    'restrict,new',
    'team from="x"',
    'restrict command="x"',
    'command="x',
  ])('not %s', (before) => {
    expect(allowedSigners(['# keys', `${before} ${key}`])).toEqual({
      signers: '',
      skipped: [expect.stringContaining('line 2: ')],
    });
  });
});

test.each([
  [2, '0::/a/b', { 'a/b/cpu.max': 'max 100000\n', 'a/cpu.max': '150000 100000\n' }],
  [
    3,
    '4:cpu,cpuacct:/docker/1',
    { 'cpu,cpuacct/cpu.cfs_quota_us': '300000\n', 'cpu,cpuacct/cpu.cfs_period_us': '100000\n' },
  ],
  [64, '1:cpu:/', { 'cpu/cpu.cfs_quota_us': '-1\n' }],
])('%i CPUs in the control group %s', (cpus, group, files: Record<string, string | undefined>) => {
  const read = (path: string): string =>
    path === '/proc/self/cgroup' ? group : (files[path.replace('/sys/fs/cgroup/', '')] ?? '');
  expect(usableCpus(read, 64)).toBe(cpus);
});
