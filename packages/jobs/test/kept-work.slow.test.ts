import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { lacks, missingLinux } from '@rserpool/testkit/needs';
import { describe, expect, test } from 'vitest';
import { element, newPool, run, useJobPool } from './job-pool.ts';

const root = useJobPool();

async function poolOf(jobs: number): Promise<string> {
  const pool = newPool();
  await element(pool, { jobs });
  return pool;
}

/** A new folder, in which a script has run. */
function folderWith(script = ':'): string {
  const folder = mkdtempSync(join(root, 'kept-'));
  execFileSync('sh', ['-c', script], { cwd: folder });
  return folder;
}

/** The contents of all files below a folder, by path. */
function filesIn(folder: string): Record<string, string> {
  const paths = execFileSync('find', ['.', '-type', 'f'], { cwd: folder, encoding: 'utf8' }).split('\n');
  return Object.fromEntries(
    paths.slice(0, -1).map((path) => [path.slice(2), readFileSync(join(folder, path), 'utf8').trim()]),
  );
}

/** For a command: waits until this many jobs have come to the same place. */
const meeting = (count: number, folder = folderWith()): string =>
  `touch ${folder}/{#}; until [ $(ls ${folder} | wc -l) -ge ${count} ]; do sleep 0.01; done`;

describe('the files of a failed job', () => {
  test('come back under other names, however it has failed', async () => {
    const command = 'mkdir out; echo {} > out/log{}; case {} in exit) exit 3;; kill) kill -9 $$;; esac';
    const returns = ['out/log{}', 'result{}'];
    const values = ['exit', 'kill', 'missing', 'good'];
    const withResult = `${command}; [ {} = missing ] || echo yes > result{}`;
    const { directory, told } = await run(await poolOf(4), withResult, values, { returns, retries: 2 });
    expect(filesIn(directory)).toEqual({
      'rserpool-failed/1/out/logexit.failed': 'exit',
      'rserpool-failed/2/out/logkill.failed': 'kill',
      'rserpool-failed/3/out/logmissing.failed': 'missing',
      'out/loggood': 'good',
      resultgood: 'yes',
    });
    expect(told).toHaveLength(3);
    expect(told).toContain('job 1 has failed, and its file is kept as rserpool-failed/1/out/logexit.failed');
  });

  test('are not kept if a later attempt succeeds', async () => {
    const command = `echo {} > log; mkdir ${folderWith()}/first 2>/dev/null && exit 1; :`;
    const { directory } = await run(await poolOf(1), command, ['a'], { returns: ['log'], retries: 2 });
    expect(filesIn(directory)).toEqual({ log: 'a' });
  });

  test('include a result whose name another job has taken', async () => {
    const { directory } = await run(await poolOf(1), 'echo {} > same', ['a', 'b'], { returns: ['same'] });
    expect(filesIn(directory)).toEqual({ same: 'a', 'rserpool-failed/2/same.failed': 'b' });
  });
});

test('a job that hangs is tried again only with retriesTimeouts', async () => {
  const pool = await poolOf(2);
  const limits = { time: { first: 50, largest: 50 }, retries: 2 };
  const [once, twice] = await Promise.all(
    [false, true].map((retriesTimeouts) => run(pool, 'sleep', ['600'], { ...limits, retriesTimeouts })),
  );
  expect(once?.state).toMatchObject({ failed: 1, repeated: 0 });
  expect(twice?.state).toMatchObject({ failed: 1, repeated: 1 });
  expect(twice?.stderr).toContain('job 1 exceeded its limit of time, and runs again: sleep 600');
});

test('a pattern returns what the job has made, and fails a job that has made nothing', async () => {
  const directory = folderWith('echo given > a_in.png; echo given > b_in.png');
  const command =
    '[ {} = b ] || { mkdir a_d.png; for f in a_1.png a_d.png/x a.log; do echo made > $f; done; }';
  const options = { directory, inputs: ['{}_in.png'], returns: ['{}_*.png'] };
  const { stderr } = await run(await poolOf(2), command, ['a', 'b'], options);
  const made = { 'a_1.png': 'made', 'a_d.png/x': 'made' };
  expect(filesIn(directory)).toEqual({ 'a_in.png': 'given', 'b_in.png': 'given', ...made });
  expect(stderr).toContain('discarded: a.log.');
  expect(stderr).toContain('job 2 did not leave b_*.png');
});

describe('files outside of the working directory', () => {
  test.each([
    ['..', () => '../data'],
    ['an absolute path', (top: string) => `${top}/data`],
  ])('travel with %s, and results come back beside them', async (_, pathIn) => {
    const top = folderWith(
      `mkdir here data; echo a > data/a.in; echo b > "data/it's b.in"; echo r > data/ref`,
    );
    const data = pathIn(top);
    // The last write would reach the user's own file if the job did not have a copy.
    const command = `cat ${data}/ref {} > {.}.out; echo {#} > near{#}; echo {#} > {.}_1; echo spoiled > {}`;
    const { state } = await run(await poolOf(2), command, [`${data}/a.in`, `${data}/it's b.in`], {
      ...{ directory: join(top, 'here'), basefiles: [`${data}/ref`] },
      ...{ inputs: ['{}'], returns: ['{.}.out', '{.}_*', 'near{#}*'] },
    });
    expect(state).toMatchObject({ succeeded: 2 });
    expect(filesIn(top)).toEqual({
      ...{ 'data/a.in': 'a', "data/it's b.in": 'b', 'data/ref': 'r', 'here/near1': '1', 'here/near2': '2' },
      ...{ 'data/a.out': 'r\na', "data/it's b.out": 'r\nb', 'data/a_1': '1', "data/it's b_1": '2' },
    });
  });

  test.each(['/etc/x', '../other/x', '../../data/x', '../data/../x'])(
    '%s is no place for a result',
    async (path) => {
      const options = { inputs: ['../data/a'], returns: [path] };
      await expect(run('unused', 'true', ['a'], options)).rejects.toThrow('below the working directory');
    },
  );
});

test('the jobs of two runs on one machine have different slots of it', async () => {
  const pool = await poolOf(3);
  const place = folderWith();
  const job = (name: string): string =>
    `${meeting(3, place).replace('{#}', `${name}{}`)}; echo $RSERPOOL_MACHINE_SLOT`;
  const runs = await Promise.all([run(pool, job('a'), ['1', '2']), run(pool, job('b'), ['1'])]);
  expect(runs.flatMap(({ stdout }) => stdout.trim().split('\n')).sort()).toEqual(['1', '2', '3']);
});

describe.skipIf(lacks(missingLinux('GNU stat')))('a large input', () => {
  const large = (): { directory: string; basefiles: string[] } => {
    const directory = folderWith();
    writeFileSync(join(directory, 'index'), 'a'.repeat(5_000_000), { mode: 0o640 });
    return { directory, basefiles: ['index'] };
  };

  test('is a file of its own for each job, with the mode that it has here', async () => {
    const command = `${meeting(3)}; stat -c '%a %h' index`;
    const { stdout, told } = await run(await poolOf(3), command, ['1', '2', '3'], large());
    expect([stdout, told]).toEqual(['640 1\n'.repeat(3), []]);
  });

  test.each([
    ['writes to it', 'printf b 1<> index'],
    ['also sets its time back', 'touch -r index time; printf b 1<> index; touch -r time index'],
  ])('stays as it was for the others if a job %s', async (_, write) => {
    const command = `${meeting(3)}; [ {} != writer ] || { ${write}; }; ${meeting(3)}; head -c 1 index`;
    const { stdout, state } = await run(await poolOf(3), command, ['1', 'writer', '3', '4', '5'], large());
    expect([stdout, state.failed]).toEqual(['abaaa', 0]);
  });

  test('is whole for the next job, if each job changes it alone', async () => {
    const starts = join(folderWith(), 'starts');
    const command = `echo {} >> ${starts}; head -c 1 index; printf {} 1<> index; head -c 1 index`;
    expect((await run(await poolOf(1), command, ['1', '2', '3'], large())).stdout).toBe('a1a2a3');
    expect(readFileSync(starts, 'utf8')).toBe('1\n2\n3\n');
  });

  test.each([
    ['in the command', 'gzip -1 index; ls index*; : {}'],
    ['in a script', 'sh pack && ls index*; exit; : {}'],
  ])('can be given to a program that refuses hard links, %s', async (_, command) => {
    const { directory } = large();
    writeFileSync(join(directory, 'pack'), 'gzip -1 index');
    const { stdout } = await run(await poolOf(2), command, ['1', '2'], {
      directory,
      basefiles: ['index', 'pack'],
    });
    expect(stdout).toBe('index.gz\nindex.gz\n');
  });

  // Job 1 only reads, so that the run has no reason to suspect job 2. No job fails.
  const pack = '[ $1 = 1 ] || gzip -1 index';
  test.each([
    ['the command', `set {}; ${pack} 2>&-`, ':'],
    ['a script that is sent', 'sh pack {} 2>&-', pack],
    ['a program of the machine', 'sh TOOL {}', ':'],
  ])('is packed by %s, which takes no notice of a refusal', async (_, call, script) => {
    const [{ directory }, installed] = [large(), join(folderWith(), 'tool')];
    writeFileSync(join(directory, 'pack'), script);
    writeFileSync(installed, pack);
    const command = `${call.replace('TOOL', installed)}; echo index*`;
    const options = { directory, basefiles: ['index', 'pack'] };
    expect((await run(await poolOf(1), command, ['1', '2'], options)).stdout).toBe('index\nindex.gz\n');
  });

  test('makes no job run twice', async () => {
    const starts = join(folderWith(), 'starts');
    const { state } = await run(await poolOf(1), `echo {} >> ${starts}; false`, ['1', '2', '3'], large());
    expect(state).toMatchObject({ failed: 3 });
    expect(readFileSync(starts, 'utf8')).toBe('1\n2\n3\n');
  });
});
