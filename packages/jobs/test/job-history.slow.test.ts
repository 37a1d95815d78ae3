// A job log makes a job done only while its results exist, and what was sent with it is unchanged.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { lacks, missingLinux, missingProgram } from '@rserpool/testkit/needs';
import { afterEach, describe, expect, test, vi } from 'vitest';
import type { CommandLine } from '../src/client/command-line.ts';
import { runJobs } from '../src/run-jobs.ts';
import type { RunJobsOptions } from '../src/run-jobs.ts';
import { element, newPool, registrars, useJobPool } from './job-pool.ts';

const root = useJobPool();
afterEach(() => {
  vi.unstubAllEnvs();
  vi.restoreAllMocks();
});

type Options = RunJobsOptions & Partial<CommandLine>;

/** A folder with a log, and a machine. */
async function sweep(command: string, common: Options = {}) {
  const [pool, directory] = [newPool(), mkdtempSync(join(root, 'sweep-'))];
  await element(pool, { jobs: 1 });
  const sh = (line: string): string =>
    execFileSync('bash', ['-ec', line], { cwd: directory, encoding: 'utf8' });
  /** @returns the values of the jobs that have run, and what the run has said */
  const run = async (values: string, more: Options = {}) => {
    const [ran, told]: [string[], string[]] = [[], []];
    const options = { ...common, ...more };
    await runJobs(
      { words: values === '' ? [command] : [command, ':::', ...values.split(' ')], ...options },
      {
        ...{ pool, directory, client: { registrars: registrars() }, jobLog: join(directory, 'log') },
        onAttempt: (job) => ran.push(job.values[0] ?? String(job.seq)),
        tell: (text) => told.push(text.replaceAll(`${directory}/`, '')),
        ...options,
        results: options.results && join(directory, options.results),
      },
    );
    return { ran: ran.join(' '), told };
  };
  const ran = async (values: string, more?: Options): Promise<string> => (await run(values, more)).ran;
  return { run, ran, sh, directory };
}

describe.skipIf(lacks(missingLinux('/proc'), missingProgram('perl', 'git')))('a job runs again', () => {
  test('if its result is missing, or was discarded; the run says what it skips', async () => {
    const { run, sh } = await sweep('echo {} >out{}');
    await run('1 2');
    sh('echo stale >out2');
    const options = { returns: ['out{}'] };
    expect(await run('1 2', options)).toEqual({
      ran: '1 2',
      told: ['2 jobs of log run again, because a result is missing: for example out1'],
    });
    sh('rm out2');
    expect(await run('1 2', options)).toEqual({
      ran: '2',
      told: [
        '1 job is skipped, because log has it as done',
        '1 job of log runs again, because a result is missing: out2',
      ],
    });
    expect(await run('1 2', options)).toEqual({
      ran: '',
      told: ['2 jobs are skipped, because log has them as done'],
    });
  });

  test.each(['out', 'out/{}_*'])('if one of the files of --return %s is missing', async (name) => {
    const { ran, sh } = await sweep('mkdir out; echo $RANDOM$$ >out/{}_x; touch out/{}_y', {
      returns: [name],
    });
    await ran('a b');
    sh('rm out/b_y');
    expect([await ran('a b'), await ran('a b')]).toEqual(['b', '']);
    expect(sh('echo out/*')).toBe('out/a_x out/a_y out/b_x out/b_y\n');
  });

  test.each([
    ['tree', 'rm -r tree/1/b'],
    ['{}.txt', 'rm b.txt'],
    ['t.csv', "sed -i '/^2,/d' t.csv"],
    ['t.json', 'sed -i 2d t.json'],
  ])('if --results %s lacks it', async (results, damage) => {
    const { ran, sh } = await sweep('printf {}', { results });
    await ran('a b');
    sh(damage);
    expect([await ran('a b'), await ran('a b')]).toEqual(['b', '']);
  });

  test.each([
    ['echo 1 {} >out{}', { returns: ['out{}'] }],
    ['mkdir out{}; echo 1 >out{}/x', { returns: ['out{}'] }],
    ['echo 1', { results: 'tree' }],
  ])('if another command of the log has replaced the result of %s', async (command, options) => {
    const { ran } = await sweep(command, options);
    await ran('a b');
    await ran('', { words: [command.replace('1', '2'), ':::', 'b'] });
    expect([await ran('a b'), await ran('a b')]).toEqual(['b', '']);
  });

  test('if its result was emptied, but not if that was edited or has always been empty', async () => {
    const { ran, sh } = await sweep('seq {} >out{}', { returns: ['out{}'] });
    await ran('0 1 2');
    sh('until [ out1 -nt log ]; do : >out1; touch out1; done; echo edited >out2');
    expect([await ran('0 1 2'), await ran('0 1 2')]).toEqual(['1', '']);
  });

  test('if a variable or function has changed, also back again; their values are not stored', async () => {
    const { run, ran, sh } = await sweep('echo {} $BETA; f || true');
    await ran('a');
    vi.stubEnv('BETA', 'first secret');
    expect([await ran('a'), await ran('a')]).toEqual(['a', '']);
    vi.stubEnv('BETA', 'second secret');
    expect((await run('a')).told).toEqual([
      '1 job of log runs again, because something that is sent has changed: BETA',
    ]);
    vi.stubEnv('BETA', 'first secret');
    expect(await ran('a')).toBe('a');
    vi.stubEnv('BASH_FUNC_f%%', '() { :; }');
    expect((await run('a')).told.join()).toContain('has changed: f()');
    expect(sh('cat log .log.sent')).not.toContain('secret');
    expect(sh("stat -c %a .log.sent; awk -F'\\t' 'NF != 9' log")).toBe('600\n');
  });

  test('with --here, for any variable but those of a terminal or login', async () => {
    const { ran } = await sweep('true', { isHere: true });
    await ran('a');
    for (const name of ['TMUX_PANE', 'SSH_CONNECTION', 'OLDPWD']) vi.stubEnv(name, 'other');
    expect(await ran('a')).toBe('');
    vi.stubEnv('REFERENCE', 'new');
    expect(await ran('a')).toBe('a');
  });

  test('if the content of an input has changed, whatever its time says', async () => {
    const { ran, sh } = await sweep('cat {} model >{}.out', {
      inputs: ['{}'],
      returns: ['{}.out'],
      basefiles: ['model'],
    });
    sh('echo 1 | tee a b c model');
    await ran('a b c');
    sh('touch a model; cp -p b then; echo 2 >b; touch -r then b; rm c');
    expect(await ran('a b c')).toBe('b');
    sh('echo 3 >model');
    expect([await ran('a b'), await ran('a b')]).toEqual(['a b', '']);
    expect(sh('cat b.out')).toBe('2\n3\n');
  });

  test('but not because it has replaced its own input', async () => {
    const { ran, sh } = await sweep('echo more >>{}', { inputs: ['{}'], returns: ['{}'] });
    sh('echo 1 >a');
    expect([await ran('a'), await ran('a')]).toEqual(['a', '']);
    sh('echo 2 >a');
    await ran('a');
    expect(sh('cat a')).toBe('2\nmore\n');
  });

  test.each([{ env: '.' }, { basefiles: ['.'] }])(
    'but not for the log and results within %j',
    async (shared) => {
      const { ran, sh } = await sweep('cat model >out{}', {
        ...shared,
        returns: ['out{}'],
        results: 'printed',
      });
      sh('echo 1 >model');
      expect([await ran('a b'), await ran('a b c'), await ran('a b c')]).toEqual(['a b', 'c', '']);
      sh('echo 2 >model');
      expect([await ran('a b'), await ran('a b')]).toEqual(['a b', '']);
    },
  );

  test('if its block of standard input has changed', async () => {
    const { ran } = await sweep('cat', { each: { blockBytes: 2 } });
    const pipe = (text: string): Promise<string> => {
      const input = Readable.from([Buffer.from(text)]);
      vi.spyOn<{ stdin: Readable }, 'stdin'>(process, 'stdin', 'get').mockReturnValue(input);
      return ran('');
    };
    expect([await pipe('a\nb\na\n'), await pipe('a\nc\na\na\n')]).toEqual(['1 2 3', '2 4']);
  });

  test('if a later attempt has left half a result in a shared folder', async () => {
    const { ran, sh, directory } = await sweep('echo half >{}; test ! -e broken', { variables: ['BETA=1'] });
    await ran('a', { workdir: directory });
    sh('touch broken');
    await ran('a', { workdir: directory, variables: ['BETA=2'] });
    expect(await ran('a', { workdir: directory })).toBe('a');
  });

  test('if the log has no record of it, and an input is newer; a copied log only warns', async () => {
    const { run, sh } = await sweep('cat', { inputs: ['{}'] });
    sh('touch -d @1000 a b');
    await run('a b');
    sh('rm .log.sent; touch -d tomorrow b');
    expect(await run('a b')).toMatchObject({
      ran: 'b',
      told: [expect.stringContaining('does not say'), expect.any(String)],
    });
    sh("rm .log.sent; sed -i -E 's/^([0-9]+\\t[^\\t]*\\t)[0-9.]+/\\12000.000/' log");
    expect(await run('a b')).toMatchObject({ ran: '', told: [expect.stringContaining('does not say')] });
  });

  test('but none does, and no result changes, while a failed job is missing from the list', async () => {
    const { ran, sh } = await sweep('test {} != b', { results: 't.csv' });
    await ran('a b');
    const before = sh('cat log t.csv');
    await expect(ran('c')).rejects.toThrow('job 2: test b != b');
    expect(sh('cat log t.csv')).toBe(before);
    sh("sed -i '/^2/d' log");
    expect(await ran('a c')).toBe('c');
  });

  test('records that are cut off, unknown, or left from a removed log do no harm', async () => {
    const { run, ran, sh, directory } = await sweep('true', { variables: ['BETA=1'] });
    await ran('a');
    sh(`printf '{"line":"2 ' >>.log.sent`);
    expect([await ran('a b'), await ran('a b', { variables: ['BETA=2'] })]).toEqual(['b', 'a b']);
    sh('echo later >.log.sent');
    expect(await run('a c')).toMatchObject({
      ran: 'c',
      told: [
        expect.stringContaining('unknown format'),
        expect.stringContaining('does not make: job 2'),
        expect.any(String),
      ],
    });
    expect(readFileSync(join(directory, '.log.sent'), 'utf8')).toBe('later\n');
    sh('rm log');
    await ran('a', { variables: [] });
    expect(sh('ls -A')).toBe('log\n');
  });
});
