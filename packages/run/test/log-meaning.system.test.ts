// A job log records its meaning, in a way that earlier releases still read.
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { lacks, missingLinux } from '@rserpool/testkit/needs';
import { builtRelease } from '@rserpool/testkit/releases';
import { describe, expect, test } from 'vitest';
import { runJobs } from '../src/run-jobs.ts';
import { element, newPool, registrars, useJobPool } from './job-pool.ts';

const root = useJobPool();

async function sweep(command: string, basefiles = ['model']) {
  const [pool, directory] = [newPool(), mkdtempSync(join(root, 'sweep-'))];
  const jobLog = join(directory, 'log');
  await element(pool, { jobs: 1 });
  let edits = 0;
  /** Edits the model first. @returns what the jobs print */
  const run = async (values: string, compatibility?: '0.1' | '0.2'): Promise<string> => {
    writeFileSync(join(directory, 'model'), String(edits++));
    let printed = '';
    await runJobs(
      { words: [command, ':::', ...values.split(' ')] },
      {
        ...{ pool, directory, jobLog, basefiles, keepOrder: true },
        client: { registrars: registrars(), compatibility },
        write: (_, data) => Promise.resolve(void (printed += Buffer.from(data).toString())),
      },
    );
    return printed;
  };
  return { run, directory, jobLog, sent: join(directory, '.log.sent') };
}

describe.skipIf(lacks(missingLinux('/proc')))('a log', () => {
  test('keeps the meaning 0.2 without the switch, until it is removed', async () => {
    const { run, jobLog } = await sweep('printf');
    expect([await run('a', '0.2'), await run('a b')]).toEqual(['a', 'b']);
    rmSync(jobLog);
    expect([await run('a'), await run('a b')]).toEqual(['a', 'ab']);
  });

  test('keeps the meaning 0.1, although its lines fit every release', async () => {
    const { run } = await sweep('printf %s {}{%}', []);
    expect([await run('a', '0.1'), await run('a b')]).toEqual(['a{%}', 'b{%}']);
  });

  test('that records nothing needs the switch only once', async () => {
    const { run, sent } = await sweep('printf');
    await run('a');
    rmSync(sent);
    expect([await run('a b', '0.2'), await run('a b c')]).toEqual(['b', 'c']);
  });

  test('yields to the switch, and keeps its record', async () => {
    const { run, sent } = await sweep('printf');
    expect([await run('a'), await run('a b', '0.2'), await run('a b')]).toEqual(['a', 'b', 'ab']);
    expect(readFileSync(sent, 'utf8')).toContain('"meaning":"0.3"');
  });

  test('gets no second file only to record the default', async () => {
    const { run, directory } = await sweep('printf', []);
    await run('a');
    expect(readdirSync(directory).sort()).toEqual(['log', 'model']);
  });

  test.each(['1cb8fd47', '2e7a7749'] as const)('is continued by %s after a rollback', async (release) => {
    const { run, directory } = await sweep('printf');
    await run('a', '0.2');
    const words = 'run --dry-run --resume --joblog log --basefile model printf ::: a b'.split(' ');
    const { command } = await builtRelease(release);
    const { stdout, stderr } = spawnSync(process.execPath, [command, ...words], {
      cwd: directory,
      encoding: 'utf8',
    });
    expect(stdout).toBe('printf b\n');
    expect(stderr).not.toContain('cannot use');
  });
});
