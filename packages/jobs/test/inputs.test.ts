import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import type { CommandLine } from '../src/client/command-line.ts';
import { openJobLog } from '../src/client/job-log-file.ts';
import { TextTable } from '../src/client/text-table.ts';
import { usableCpus } from '../src/element/usable-cpus.ts';
import { allowedSigners } from '../src/engine/allowed-keys.ts';
import { jobLogHeader } from '../src/engine/job-log.ts';
import { tableHeader } from '../src/engine/job-results.ts';
import { variablesFor } from '../src/engine/job-variables.ts';
import { maxCommandBytes, planJob } from '../src/engine/plan-jobs.ts';
import { runJobs } from '../src/run-jobs.ts';
import { readLogins } from '../src/ssh/logins.ts';
import { remainingJobs } from './remaining-jobs.ts';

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

describe('blank lines', () => {
  test.each<[string, Partial<CommandLine>, number, number]>([
    ['a\nb\n\n', {}, 1, 2],
    ['\uFEFF\r\na\r\n \t\r\n\u00a0\r\nb\r\n ', {}, 2, 5],
    ['a\n \nb\n', { trim: 'n' }, 1, 3],
    ['a\n\nb\n\n', { grouping: { rows: 1 } }, 1, 3],
    ['a\0\0b\0', { delimiter: '\0' }, 1, 3],
    ['a\0 \0b\0', { delimiter: '\0', trim: 'lr' }, 1, 3],
    ['a,,b,\n', { delimiter: ',' }, 1, 3],
    ['a\n\nb\n', { words: ['m {#} {}'], argFiles: ['in'] }, 1, 3],
    ['a\n\nb\n', { skipsEmpty: true }, 1, 2],
    ['a\n\nb\n', { colsep: ',' }, 1, 2],
    ['a\n""\nb\n', { csv: true }, 1, 2],
    ['\nname\n\na\nb\n', { hasHeader: true }, 1, 2],
  ])('make no job, and take a number only in a list: %j with %j', async (content, options, a, b) => {
    expect(await plan(content, 'm {#} {}', options)).toEqual({ commands: `m ${a} a\nm ${b} b\n`, told: '' });
  });

  test('alone make a run that says so', async () => {
    expect(await plan('\n', 'm', {})).toEqual({
      commands: '',
      told: 'no jobs to run: the input has no values',
    });
  });

  test.each(['\0', ','])('are called empty values with the delimiter %j', async (delimiter) => {
    const reading = plan(['a', '', 'b'].join(delimiter), 'm', { delimiter, grouping: { rows: 2 } });
    await expect(reading).rejects.toThrow('in, value 2: an empty value stands among');
  });

  test('make none in a later source, where they are not enough', async () => {
    const words = ['m', ':::', 'x', 'y', '::::', 'in'];
    expect((await plan('a\n\n', '', { words })).commands).toBe('m x a\nm y a\n');
    await expect(plan('\n', '', { words })).rejects.toThrow('in has no values');
  });

  test('make none in a value that is split into lines', async () => {
    let commands = '';
    await runJobs(
      { words: ['m', ':::', 'a\n\nb\n'] },
      {
        ...{ directory, isDryRun: true, ssh: { logins: readLogins([':'], []), worker: '' } },
        write: (_, data) => Promise.resolve(void (commands += Buffer.from(data).toString())),
      },
    );
    expect(commands).toBe('m a\nm b\n');
  });

  test('differ from empty cells and arguments', async () => {
    expect((await plan('a,\n,\n', 'm', { csv: true })).commands).toBe("m a ''\n");
    expect((await plan('', '', { words: ['m', ':::', '', ' a'] })).commands).toBe("m ''\nm ' a'\n");
  });

  describe.each<[string, Partial<CommandLine>]>([
    ['::::+', { words: ['m', '::::', 'in', '::::+', 'other'] }],
    ['::::+ as the later source', { words: ['m {2} {1}', '::::', 'other', '::::+', 'in'] }],
    ['--link', { words: ['m', '::::', 'in', 'other'], isLinked: true }],
    ['--link of tables', { words: ['m {2} {1}', '::::', 'other', 'in'], isLinked: true, csv: true }],
  ])('with %s', (_, options) => {
    const linked = (content: string, other: string, skipsEmpty = false) => {
      writeFileSync(join(directory, 'other'), other);
      return plan(content, '', { ...options, skipsEmpty });
    };

    test('are skipped where no value stands beside them', async () => {
      expect((await linked('a\n\nb\n\n', '1\n\n2\n')).commands).toBe('m a 1\nm b 2\n');
    });

    test('shift the pairs only with -r', async () => {
      await expect(linked('a\n\nb\n', '1\n2\n')).rejects.toThrow('in, line 2: a blank line is linked');
      expect((await linked('a\n\nb\n', '1\n2\n', true)).commands).toBe('m a 1\nm b 2\n');
    });
  });

  test('cost no value its job when a source of --link begins again', async () => {
    writeFileSync(join(directory, 'other'), '1\n\n');
    const reading = plan('a\n\nb\nc\n', '', { words: ['m', '::::', 'in', 'other'], isLinked: true });
    await expect(reading).rejects.toThrow('other, line 2: a blank line is linked');
  });

  test('shift groups only with -r', async () => {
    const grouping = { rows: 2 };
    expect((await plan('a\nb\nc\n\n', 'm', { grouping })).commands).toBe('m a b\nm c\n');
    await expect(plan('a\n\nb\n', 'm', { grouping })).rejects.toThrow('line 2: a blank line stands among');
    expect((await plan('a\n\nb\n', 'm', { grouping, skipsEmpty: true })).commands).toBe('m a b\n');
  });
});

describe('white space around a value of a list', () => {
  test.each<[string, Partial<CommandLine>, string]>([
    ['a\nb \n', {}, 'in, line 2: "b " ends with white space'],
    ['a\r\n\tb\r\n', {}, 'in, line 2: "\\tb" begins with white space'],
    ['a\u00a0\n', {}, 'ends with white space'],
    ['a\n,b\n', { delimiter: ',' }, 'in, value 1: "a\\n" ends with white space'],
  ])('stops the run: %j with %j', async (content, options, cause) => {
    await expect(plan(content, 'm', options)).rejects.toThrow(cause);
  });

  test.each<[string, Partial<CommandLine>, string]>([
    ['a,b\n', { delimiter: ',' }, 'm a\nm b\n'],
    ['a,b\r\n', { delimiter: ',' }, 'm a\nm b\n'],
    ['a,b\n', { delimiter: ',', trim: 'n' }, "m a\nm 'b\n'\n"],
    ['a\n', { delimiter: '\0' }, "m 'a\n'\n"],
    [' a \n', { trim: 'lr' }, 'm a\n'],
    [' a \n', { trim: 'n' }, "m ' a '\n"],
    [' a \0 \0', { delimiter: '\0' }, "m ' a '\nm ' '\n"],
    ['  m a\n', { words: ['::::', 'in'] }, '  m a\n'],
  ])('has one meaning in %j with %j', async (content, options, commands) => {
    expect(await plan(content, 'm', options)).toEqual({ commands, told: '' });
  });
});

describe('the separator of a table', () => {
  test.each([';', '\t', '|'])('has to be named if it could be %j, with decimal commas', async (colsep) => {
    const table = `north${colsep}0,25\r\n`;
    await expect(plan(table, 'm', { csv: true })).rejects.toThrow('line 1: the separator could be "," or');
    expect((await plan(table, 'm', { csv: true, colsep })).commands).toMatch(/^m north '?0,25'?\n$/);
    expect((await plan(table, 'm {2}', { csv: true, colsep: ',' })).commands).toBe('m 25\n');
  });

  test('has to be named if a header has commas instead of tabs', async () => {
    await expect(plan('a,b\n1,2\n', 'm', { hasHeader: true })).rejects.toThrow('seems to be ","');
  });

  test.each([false, true])('can be named as absent, with csv: %s', async (csv) => {
    const table = 'Last; First\nDoe; Jo\n';
    await expect(plan(table, 'm', { csv, hasHeader: true })).rejects.toThrow(
      "--colsep '\\n' if there is only one",
    );
    expect(await plan(table, 'm', { csv, hasHeader: true, colsep: '\\n' })).toEqual({
      commands: "m 'Doe; Jo'\n",
      told: '',
    });
  });

  test('is not in doubt for a mark in quotes, or in a later row', async () => {
    expect(await plan('"a;b",1\nc;d,2\n', 'm {2}', { csv: true })).toEqual({
      commands: 'm 1\nm 2\n',
      told: '',
    });
  });
});

test('a CR inside a line of a list makes no second job', async () => {
  await expect(plan('a\r.txt\nb\r.txt\n', 'm', {})).rejects.toThrow('in, line 1: a value contains a CR');
});

test.each(['\0', '\n'])('values that end with %j keep their CRs', async (delimiter) => {
  const { commands } = await plan(['a\rb\r', 'c', ''].join(delimiter), 'm', { delimiter, trim: 'n' });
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
