import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '@rserpool/testkit/until';
import { lacks, missingLinux } from '@rserpool/testkit/needs';
import { beforeAll, describe, expect, test } from 'vitest';
import { readEnvironment } from '../src/client/environment.ts';
import { JobProcesses } from '../src/element/job-processes.ts';
import { element, newPool, run, useJobPool } from './job-pool.ts';

const root = useJobPool();

test('everything is printed, however slow the reader is', async () => {
  const pool = newPool();
  await element(pool, { jobs: 4 });
  for (const keepOrder of [false, true])
    expect((await run(pool, 'echo', ['a', 'a', 'a', 'a'], { keepOrder })).stdout).toBe('a\na\na\na\n');
});

test('output in order, with tags; failures are named', async () => {
  const pool = newPool();
  await element(pool);
  const { stdout, stderr, state } = await run(
    pool,
    'sleep 0.{}; printf "{}\\n{#}\\n"; echo oops >&2; exit {}',
    ['3', '0', '1'],
    { tag: true },
  );
  expect(stdout).toBe('3\t3\n3\t1\n0\t0\n0\t2\n1\t1\n1\t3\n');
  expect(stderr).toContain('3\toops\nrserpool: job 1 ended with exit code 3: sleep 0.3;');
  expect(state).toMatchObject({ succeeded: 1, failed: 2, running: 0 });
  expect((await run(pool, './forgotten', ['1'])).stderr).toContain('--basefile sends your own');
});

test('files: sent once, returned whole; a job without its file has failed, and the log knows what is left', async () => {
  const pool = newPool();
  await element(pool, { jobs: 1 });
  const directory = mkdtempSync(join(root, 'files-'));
  mkdirSync(join(directory, 'tools/deep'), { recursive: true });
  writeFileSync(join(directory, 'tools/deep/add.sh'), 'cat $1 - <<<$2; echo changed >>$0; exit\n', {
    mode: 0o755,
  });
  for (const name of ['a.txt', 'b.txt']) writeFileSync(join(directory, name), 'x'.repeat(100_000));
  const jobLog = join(directory, 'log');
  const options = { directory, jobLog, inputs: ['{}'], returns: ['out/{.}'], basefiles: ['tools'] };
  const command = 'mkdir out; ls; test {} = b.txt || tools/deep/add.sh {} {#} >out/{.}';
  const first = await run(pool, command, ['a.txt', 'b.txt'], options);
  expect(first.stdout).toBe('a.txt\nout\ntools\nb.txt\nout\ntools\n');
  expect(first.stderr).toContain('job 2 did not leave out/b:');
  expect(readFileSync(join(directory, 'out/a'), 'utf8')).toBe(`${'x'.repeat(100_000)}1\n`);
  const sentBytes = readFileSync(jobLog, 'utf8')
    .split('\n')
    .map((line) => Number(line.split('\t')[4]));
  expect(sentBytes[1]).toBeGreaterThan(100_000);
  expect(sentBytes[2]).toBeLessThan(2_000); // the same content, which the element has

  const second = await run(pool, command, ['a.txt', 'b.txt'], options);
  expect(second.state).toMatchObject({ total: 1, failed: 1 });
  expect(readdirSync(directory).sort()).toEqual(['a.txt', 'b.txt', 'log', 'out', 'tools']);
});

test.skipIf(lacks(missingLinux('setsid and /proc')))(
  'limits of time and memory; nothing is left of a job',
  async () => {
    const pool = newPool();
    await element(pool);
    const folder = mkdtempSync(join(root, 'escaped-'));
    // Each job waits for a process that has left its session, and has named a file after its own identifier.
    const escape = `setsid sh -c 'touch ${folder}/$$ up; exec sleep 600' & until [ -e up ]; do sleep 0.01; done;`;
    const slow = await run(pool, `${escape} sleep {}`, ['60'], { time: { first: 300, largest: 300 } });
    expect(slow.stderr).toContain('exceeded its limit of time');
    const large = await run(pool, `${escape} head -c {} /dev/zero | tail`, ['300M'], {
      memory: { first: 100_000_000, largest: 100_000_000 },
    });
    expect(large.stderr).toContain('exceeded its limit of memory');
    const escaped = readdirSync(folder);
    expect(escaped).not.toEqual([]);
    // A process that has ended, also one that nobody has waited for, has no program.
    const running = () => escaped.filter((pid) => existsSync(`/proc/${pid}/exe`));
    await until(() => expect(running()).toEqual([]));
  },
);

test('a job that starts itself again and again ends with all its processes', async () => {
  const folder = mkdtempSync(join(root, 'processes-'));
  const command = 'again() { sleep 60 & again; }; again';
  const noOutput = (): Promise<void> => Promise.resolve();
  const end = new JobProcesses(folder, { processes: 50 }).run(
    { command, variables: {} },
    { folder, signal: new AbortController().signal, onOutput: noOutput },
  );
  expect(await end).toMatchObject({ exceeded: 'processes' });
});

describe('an environment', () => {
  const directory = mkdtempSync(join(root, 'project-'));
  const setups = join(root, 'setups');
  beforeAll(() => {
    mkdirSync(join(directory, 'made/deep'), { recursive: true });
    for (const name of ['.gitignore', 'a', 'made/deep/b']) writeFileSync(join(directory, name), 'made\n');
  });

  test('is set up once for all jobs, and each gets its own copy', async () => {
    const pool = newPool();
    await element(pool);
    const environment = await readEnvironment(directory, `echo x >>${setups}; ln -s a link; echo done`);
    const command = 'echo {} >>link; cat a made/deep/b';
    const { stdout } = await run(pool, command, ['1', '2', '3', '4'], { environment });
    expect(stdout).toBe([1, 2, 3, 4].map((value) => `made\n${value}\nmade\n`).join(''));
    expect(readFileSync(setups, 'utf8')).toBe('x\n');
  });

  test('whose set-up fails says why, and is tried again', async () => {
    const pool = newPool();
    await element(pool, { jobs: 1 });
    const environment = await readEnvironment(directory, `echo oops; test -e ${directory}/late`);
    const { stdout, stderr } = await run(pool, 'cat a', ['1'], { environment });
    expect([stdout, stderr]).toEqual([
      '',
      'oops\nrserpool: job 1 did not begin, because its set-up ended with exit code 1: cat a 1\n',
    ]);
    writeFileSync(join(directory, 'late'), '');
    expect((await run(pool, 'cat a;: ', ['1'], { environment })).stdout).toBe('made\n');
  });

  test('is set up by another user if the first one is lost', async () => {
    const pool = newPool();
    await element(pool);
    const begun = join(root, 'begun');
    const environment = await readEnvironment(
      directory,
      `echo x >>${begun}; test $(wc -l <${begun}) = 2 || sleep 60`,
    );
    const first = new AbortController();
    const lost = run(pool, 'cat', ['a'], { environment, signal: first.signal });
    await until(() => existsSync(begun));
    const other = run(pool, 'cat', ['a'], { environment });
    await sleep(100);
    first.abort();
    await expect(lost).rejects.toThrow('aborted');
    expect((await other).stdout).toBe('made\n');
    expect(readFileSync(begun, 'utf8')).toBe('x\nx\n');
  });

  test('has no files that git ignores', async () => {
    execFileSync('git', ['init', '-q', directory]);
    const { text } = await readEnvironment(directory, '');
    const listed = Buffer.from(text)
      .toString()
      .matchAll(/"path":"([^"]+)"/g);
    expect([...listed].map(([, path]) => path).sort()).toEqual(['.gitignore', 'a', 'late']);
  });
});

test('a job that needs more memory gets more', async () => {
  const pool = newPool();
  await element(pool);
  const memory = { first: 60_000_000, largest: 1_000_000_000 };
  const mark = join(root, 'tried');
  // The first attempt keeps its memory until somebody looks.
  const command = `head -c {} /dev/zero | tail | (test -e ${mark} || { touch ${mark}; sleep 60; }; wc -c)`;
  const { stdout, state, stderr } = await run(pool, command, ['100M'], { memory });
  expect(stdout).toBe('104857600\n');
  expect(state).toMatchObject({ succeeded: 1, failed: 0 });
  expect(stderr).toContain('exceeded its limit of memory, and runs again with more');
});

test('a lost machine costs no attempt, and a full one passes its jobs on', async () => {
  const pool = newPool();
  const mark = join(root, 'lost');
  const first = await element(pool, { jobs: 1 });
  const running = run(pool, `touch ${mark}-{}; test {} = a || sleep 0.2; test -e ${mark} || sleep 60`, [
    'a',
    'b',
    'c',
  ]);
  await until(() => existsSync(`${mark}-a`));
  await element(pool, { jobs: 1 });
  const aborted = first.abort();
  writeFileSync(mark, ''); // the next attempt need not sleep
  await aborted;
  const { state, stderr } = await running;
  expect(state).toMatchObject({ succeeded: 3, failed: 0, repeated: 1 });
  expect(stderr).toMatch(/^rserpool: job 1 lost its machine .*\n$/);
});
