import { execFileSync } from 'node:child_process';
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { finished } from 'node:stream/promises';
import { lacks, missingLinux, missingProgram } from '@rserpool/testkit/needs';
import { until } from '@rserpool/testkit/until';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import type { CommandLine } from '../src/client/command-line.ts';
import { readEnvironment } from '../src/client/environment.ts';
import { findResults } from '../src/element/job-folder.ts';
import { JobProcesses } from '../src/element/job-processes.ts';
import { runJobs } from '../src/run-jobs.ts';
import type { RunJobsOptions } from '../src/run-jobs.ts';
import { element, newPool, registrars, useJobPool } from './job-pool.ts';

const root = useJobPool();
const isSkipped = lacks(missingLinux('/proc'), missingProgram('perl', 'git'));

/** An element, and a folder from which to send jobs. */
async function lab(options: Parameters<typeof element>[1] = {}) {
  const [pool, directory] = [newPool(), mkdtempSync(join(root, 'lab-'))];
  await element(pool, options);
  const sh = (command: string): string =>
    execFileSync('bash', ['-ec', command], { cwd: directory, encoding: 'utf8' });
  const start = async (work: Parameters<typeof runJobs>[0], more: RunJobsOptions = {}) => {
    const written = { stdout: '', stderr: '' };
    const summary = await runJobs(work, {
      pool,
      directory,
      keepOrder: true,
      client: { registrars: registrars() },
      tell: (told) => (written.stderr += `${told}\n`),
      write: (to, data) => Promise.resolve(void (written[to] += Buffer.from(data).toString())),
      ...more,
    });
    return { ...summary, ...written };
  };
  const run = (
    command: string,
    values = '1',
    more: RunJobsOptions & Pick<CommandLine, 'inputs' | 'returns'> = {},
  ) =>
    start(
      {
        words: [`: {}; ${command}`, ':::', ...values.split(' ')],
        inputs: more.inputs,
        returns: more.returns,
      },
      more,
    );
  return { directory, sh, start, run };
}

describe.skipIf(isSkipped)('success means that the results are whole', () => {
  test('a job ends when its processes in the background have', async () => {
    const { run, sh } = await lab();
    const command = `seq 50000 | tee >(sleep 0.1; sort >a) >/dev/null; setsid sh -c 'sleep 0.3; echo late >b' &>/dev/null &`;
    expect(await run(command, '1', { returns: ['a', 'b'] })).toMatchObject({ exitCode: 0, stderr: '' });
    expect(sh('wc -l <a; cat b')).toBe('50000\nlate\n');
  });

  test('an idle one is stopped, and what it was writing is no result', async () => {
    const folder = mkdtempSync(join(root, 'idle-'));
    const tell = vi.fn();
    const { unfinished = [] } = await new JobProcesses(folder, { idleMs: 200 }).run(
      { command: 'sleep 600 >out &', variables: {} },
      {
        folder,
        tell,
        signal: new AbortController().signal,
        onOutput: (_, output) => finished(output.resume()),
      },
    );
    expect(tell).toHaveBeenCalledWith(expect.stringContaining('stopped'));
    expect((await findResults(folder, ['out'], new Map(), unfinished, tell)).problem).toContain(
      'still writing out',
    );
  });

  test('files that nobody has asked for are named, unless they are inputs or temporary', async () => {
    const { run, sh } = await lab();
    sh('touch same changed');
    const { stdout, stderr } = await run('echo x | tee new >>changed; mktemp', '1', {
      inputs: ['same', 'changed'],
    });
    expect(stderr).toContain('discarded: changed, new. Name them with --return');
    await until(() => expect(sh(`test -e ${stdout.trim()} || echo gone`)).toBe('gone\n'));
  });

  test('no job replaces the file of another, not even in a later run', async () => {
    const { run, sh, directory } = await lab({ jobs: 1 });
    const options = { returns: ['out'], jobLog: join(directory, 'log') };
    const command = 'mkdir out; echo same >out/all; echo {} >out/{/}';
    const first = await run(command, 'a/x b/x y', options);
    expect(first).toMatchObject({ succeeded: 2, failed: 1 });
    expect(first.stderr).toContain('another job has returned out/x');
    expect(await run(command, 'b/x a/x y z', options)).toMatchObject({ succeeded: 1, failed: 1 });
    expect(sh('cat out/*')).toBe('same\na/x\ny\nz\n');
  });

  test('folders arrive as they were, in both directions', async () => {
    const { run, sh } = await lab();
    sh('mkdir -p in/empty in/d; cd in; seq 300000 >d/f; touch -d 2001-02-03 d/f; chmod 476 d/f; chmod 700 d');
    sh('cd in; ln -s d folder; ln -s ../d/f d/file; ln -s nowhere dangling');
    expect(await run('cp -a in out', '1', { inputs: ['in'], returns: ['out'] })).toMatchObject({
      exitCode: 0,
      stderr: '',
    });
    const listing = (folder: string): string =>
      sh(`cd ${folder}; find . -printf '%p %y %m %l\\n' | sort; cksum d/f; date -r d/f`);
    expect(listing('out')).toBe(listing('in'));
    expect((await run("mkdir o; touch o/$'\\xe9'", '1', { returns: ['o'] })).stderr).toContain('not UTF-8');
  });

  test('a continued run mends a table that was cut off, and keeps numbered results right', async () => {
    const { run, sh, directory } = await lab();
    const table = { jobLog: join(directory, 'log'), results: join(directory, 't.csv') };
    await run('printf {}', 'a', table);
    sh(`printf '2,h,"cut\\n' >>t.csv`);
    await run('printf {}', 'a b', table);
    expect(sh('cut -d, -f1,11 t.csv')).toBe('Seq,Stdout\n1,a\n2,b\n');
    const numbered = { jobLog: join(directory, 'log2'), results: join(directory, 'n/{#}') };
    for (const values of ['b', 'a b']) await run('printf {}', values, numbered);
    expect(sh('cat n/1 n/2')).toBe('ab');
  });

  test('too much output, or an input that vanishes, fails only its own job', async () => {
    const { run, sh, directory } = await lab({ jobs: 1 });
    const loud = await run('{}', 'yes echo', { maxOutputBytes: 200_000 });
    expect(loud).toMatchObject({ succeeded: 1, failed: 1, stdout: '\n' });
    expect(loud.stderr).toContain('--max-output');
    sh('touch a b c');
    expect(await run(`rm -f ${directory}/b`, 'a b c', { inputs: ['{}'] })).toMatchObject({
      succeeded: 2,
      failed: 1,
    });
  });

  test('the job that halts a run is shown, although an earlier one still runs', async () => {
    const { run } = await lab();
    const halted = await run('sleep {}; echo why; exit 7', '60 0', {
      halt: { failures: 1, isPercent: false, isNow: true },
    });
    expect(halted).toMatchObject({ exitCode: 7, stdout: 'why\n' });
  });

  test('what git ignores stays here', async () => {
    const { sh, directory } = await lab();
    const sent = async (folder: string): Promise<string> =>
      Buffer.from((await readEnvironment(join(directory, folder), '')).text).toString();
    sh('for r in p p/inner; do git init -q $r; echo "secret*" >$r/.gitignore; echo 12345 >$r/secret; done');
    sh('mkdir p/secrets p/src; cp p/secret p/secrets/x; ln -s ../secret p/src/link; touch p/src/main');
    for (const folder of ['.', 'p', 'p/src']) {
      expect(await sent(folder)).toContain('main');
      expect(await sent(folder)).not.toMatch(/"sizeBytes":6,|\.git\//);
    }
    await expect(sent('p/secrets')).rejects.toThrow('nothing that git does not ignore');
    sh('echo damaged >p/.git/index');
    await expect(sent('p')).rejects.toThrow('git cannot say');
  });
});

describe.skipIf(isSkipped)('ordinary programs run', () => {
  test('also on a machine without Perl', async () => {
    vi.stubEnv('PERL5OPT', '-MNo::Such::Module');
    onTestFinished(() => void vi.unstubAllEnvs());
    const { run } = await lab();
    const ran = await run('echo out >/dev/stdout; echo err >/dev/stderr; kill -{} $$', '0 34');
    expect(ran).toMatchObject({ stdout: 'out\nout\n', succeeded: 1, failed: 1 });
    expect(ran.stderr).toMatch(/^err\nerr\n.*exit code 162/s);
  });

  test('shared memory counts once, a month is a limit, and SIGTERM comes first', async () => {
    const { run } = await lab();
    const limit = (first: number) => ({ first, largest: first });
    const workers = `perl -e '$x = "a"; $x x= 30e6; for (1..7) { fork or last } sleep 1; 1 while wait > 0'`;
    expect(await run(workers, '1', { memory: limit(120e6), time: limit(720 * 3_600_000) })).toMatchObject({
      exitCode: 0,
    });
    expect(await run('trap "echo saved" TERM; sleep 60 & wait', '1', { time: limit(1_000) })).toMatchObject({
      failed: 1,
      stdout: 'saved\n',
    });
  });

  test.each([false, true])('a job can take several slots (allowLocal: %s)', async (allowLocal) => {
    const { run, directory } = await lab({ jobs: 3, allowLocal });
    expect(
      await run('mkdir alone && sleep 0.1 && rmdir alone', '1 2 3', { cpus: 2, workdir: directory }),
    ).toMatchObject({ succeeded: 3, stderr: '' });
  });

  test('after the temporary folder was cleaned; and the element logs who ran what', async () => {
    const log = vi.fn();
    const { run, sh } = await lab({ log });
    sh('echo content >a');
    const scratch = (await run('dirname "$PWD"', 'a', { inputs: ['a'] })).stdout.trim();
    expect(scratch).toMatch(/\/rserpool-[\w-]{8}$/);
    sh(`rm -rf '${scratch}'`);
    expect(await run('cat a', 'a', { inputs: ['a'] })).toMatchObject({ stdout: 'content\n', repeated: 0 });
    const job = { user: `uid ${process.geteuid?.() ?? ''}`, command: ': a; dirname "$PWD"' };
    expect(log).toHaveBeenCalledWith('info', 'jobs started', { jobs: [expect.objectContaining(job)] });
  });

  test('jobs start while their source goes on, which is read only a little ahead', async () => {
    const { start } = await lab();
    let seq = 0;
    function* endless() {
      for (;;) yield { seq: ++seq, command: 'false', values: [], names: [], inputs: [], returns: [] };
    }
    expect(await start(endless(), { halt: { failures: 1, isPercent: false, isNow: true } })).toMatchObject({
      exitCode: 1,
    });
    expect(seq).toBeLessThan(1_100);
  });
});
