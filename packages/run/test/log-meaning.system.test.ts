// A job log records its meaning.
import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { lacks, missingLinux } from '@rserpool/testkit/needs';
import { describe, expect, test } from 'vitest';
import { useJobPool } from './job-pool.ts';
import { loggedSweep } from './logged-sweep.ts';

const root = useJobPool();

describe.skipIf(lacks(missingLinux('/proc')))('a log', () => {
  test('keeps the meaning 0.2 without the switch, until it is removed', async () => {
    const { run, jobLog } = await loggedSweep(root, 'printf');
    expect([await run('a', '0.2'), await run('a b')]).toEqual(['a', 'b']);
    rmSync(jobLog);
    expect([await run('a'), await run('a b')]).toEqual(['a', 'ab']);
  });

  test('keeps the meaning 0.1, although its lines fit every release', async () => {
    const { run } = await loggedSweep(root, 'printf %s {}{%}', []);
    expect([await run('a', '0.1'), await run('a b')]).toEqual(['a{%}', 'b{%}']);
  });

  test('that records nothing needs the switch only once', async () => {
    const { run, sent } = await loggedSweep(root, 'printf');
    await run('a');
    rmSync(sent);
    expect([await run('a b', '0.2'), await run('a b c')]).toEqual(['b', 'c']);
  });

  test('yields to the switch, and keeps its record', async () => {
    const { run, sent } = await loggedSweep(root, 'printf');
    expect([await run('a'), await run('a b', '0.2'), await run('a b')]).toEqual(['a', 'b', 'ab']);
    expect(readFileSync(sent, 'utf8')).toContain('"meaning":"0.3"');
  });

  test('gets no second file only to record the default', async () => {
    const { run, directory } = await loggedSweep(root, 'printf', []);
    await run('a');
    expect(readdirSync(directory).sort()).toEqual(['log', 'model']);
  });
});
