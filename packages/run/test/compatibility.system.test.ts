// Which meaning a command line gets. system/run-compatibility.slow.test.ts holds that of 0.1 against the release itself.
import { mkdtempSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { text } from 'node:stream/consumers';
import { afterAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import type { CommandLine } from '../src/client/command-line.ts';
import { ValueFiles } from '../src/client/value-files.ts';
import { jobLogHeader } from '../src/jobs/job-log.ts';
import { runJobs } from '../src/run-jobs.ts';

const directory = mkdtempSync(join(tmpdir(), 'rserpool-compatibility-'));
afterAll(() => rmSync(directory, { recursive: true }));

interface Sweep extends Partial<CommandLine> {
  readonly done?: readonly string[];
  readonly compatibility?: '0.1';
  /** The table is newer than the log. */
  readonly isEdited?: boolean;
}

/** The commands that are left of a table with the column `v`. */
async function left(rows: string, { done = [], compatibility, isEdited = false, ...line }: Sweep = {}) {
  const jobLog = join(directory, 'log');
  const lines = done.map((command, index) => `${index + 1}\tnode\t1\t1\t900\t900\t0\t0\t${command}\n`);
  writeFileSync(join(directory, 'table'), `v,w\n${rows}`);
  writeFileSync(jobLog, done.length === 0 ? '' : jobLogHeader + lines.join(''));
  utimesSync(isEdited ? jobLog : join(directory, 'table'), 1, 1);
  const result = { commands: '', told: '' };
  await runJobs(
    { words: ['m {v}', '::::', 'table'], colsep: ',', hasHeader: true, ...line },
    {
      directory,
      jobLog,
      client: { compatibility },
      isDryRun: true,
      tell: (told) => (result.told += told),
      write: (_, data) => Promise.resolve(void (result.commands += Buffer.from(data).toString())),
    },
  );
  return result;
}

describe('with the switch', () => {
  test('cells stay as they are', async () => {
    expect(await left(' a,1\n"b"\n', { compatibility: '0.1' })).toEqual({
      commands: `m ' a'\nm '"b"'\n`,
      told: '',
    });
  });

  test('a value that would escape from quotes is refused all the same', async () => {
    const options: Sweep = { compatibility: '0.1', words: ['m "{v}"', '::::', 'table'] };
    await expect(left('$(id),1\n', options)).rejects.toThrow('the shell would take a value for code');
  });

  test('an option that 0.1 did not have keeps its meaning', async () => {
    const { commands, told } = await left('"a,b",1\n', { compatibility: '0.1', csv: true });
    expect(commands).toBe(`m 'a,b'\n`);
    expect(told).toContain('does not apply');
  });

  test('the log of a later release is told', async () => {
    const { told } = await left(' a,1\n', { compatibility: '0.1', done: ['m a'] });
    expect(told).toContain('has jobs of a later release');
  });
});

describe('without the switch, a log', () => {
  const onlySkips = {
    commands: 'm b\n',
    told: expect.stringMatching(/^1 job is skipped, because \S+ has it as done$/) as unknown,
  };

  test('with a command of 0.1 is continued as 0.1 would', async () => {
    expect((await left(' a,1\n b,2\n', { done: ["m ' a'"] })).commands).toBe("m ' b'\n");
  });

  test("with a command of today is continued as today's", async () => {
    expect(await left(' a,1\n b,2\n', { done: ['m a'] })).toEqual(onlySkips);
  });

  test('that either could have written names the job that differs', async () => {
    const { commands, told } = await left('a,1\n b,2\n', { done: ['m a'] });
    expect(commands).toBe('m b\n');
    expect(told).toContain(`--compatibility 0.1 (job 2 is "m ' b'" in 0.1, and "m b" since 0.2)`);
    expect(await left('a,1\nb,2\n', { done: ['m a'] })).toEqual(onlySkips);
  });

  test('of a table that only 0.1 accepts is continued, unless the wrong row came later', async () => {
    const [rows, done] = ['a,1\nb\nc,3\n', ['m a', 'm c']];
    expect((await left(rows, { done })).commands).toBe('m b\n');
    await expect(left(rows, { done, isEdited: true })).rejects.toThrow('not as many columns');
    await expect(left(rows, { done: ['other'] })).rejects.toThrow('not as many columns');
  });
});

function pipeAsStdin(): PassThrough {
  const pipe = new PassThrough();
  const stdin = vi.spyOn(process, 'stdin', 'get').mockReturnValue(pipe as unknown as typeof process.stdin);
  onTestFinished(() => stdin.mockRestore());
  return pipe;
}

test('a run that waits for all its values can be aborted', async () => {
  pipeAsStdin();
  const stop = new AbortController();
  const run = runJobs({ words: ['echo'] }, { client: { compatibility: '0.1' }, signal: stop.signal });
  stop.abort();
  await expect(run).rejects.toMatchObject({ code: 'aborted' });
});

test('a pipe that stays open is sampled, and loses nothing', async () => {
  const pipe = pipeAsStdin();
  const files = new ValueFiles(directory, () => undefined);
  pipe.write('a\nb');
  expect(await text(files.sample('-'))).toBe('a\n');
  pipe.write('c\n');
  const all = text(files.open('-'));
  pipe.end('d\n');
  expect(await all).toBe('a\nbc\nd\n');
});
