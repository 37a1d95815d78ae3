// Background processes of jobs on a system without /proc, such as macOS.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { finished } from 'node:stream/promises';
import { lacks, missingProgram } from '@rserpool/testkit/needs';
import { afterAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { findResults } from '../src/element/job-folder.ts';
import { parseActivity } from '../src/element/process-group.ts';

// Test files share their modules, so the mock is removed as soon as it has been imported.
const processTable = '../src/element/process-table.ts';
vi.resetModules();
vi.doMock(processTable, async (original) => ({
  ...(await original<object>()),
  hasProcessTable: false,
  processIds: () => [],
  stateOf: () => ({ isAlive: false, isActive: false, group: NaN, ticks: 0 }),
  filesWrittenBy: () => [],
}));
const { JobProcesses } = await import('../src/element/job-processes.ts');
vi.doUnmock(processTable);
vi.resetModules();

const root = mkdtempSync(join(tmpdir(), 'rserpool é '));
afterAll(() => rmSync(root, { recursive: true }));

async function runJob(command: string, returned = 'out') {
  const folder = mkdtempSync(join(root, 'job-'));
  const { unfinished = [] } = await new JobProcesses(folder, { idleMs: 600 }).run(
    { command, variables: { OUT: returned } },
    {
      folder,
      signal: new AbortController().signal,
      onOutput: (_, output) => finished(output.resume(), { writable: false }),
    },
  );
  const { problem } = await findResults(folder, [returned], new Map(), unfinished, vi.fn());
  return { problem, text: readFileSync(join(folder, returned), 'utf8') };
}

describe.skipIf(lacks(missingProgram('bash', 'ps', 'lsof')))('a job', () => {
  test('waits for background work beyond the idle limit', async () => {
    const command = '{ echo first; while ((SECONDS < 3)); do :; done; echo last; } >out &';
    expect(await runJob(command)).toEqual({ problem: undefined, text: 'first\nlast\n' });
  });

  test.each(['out', 'résumé 1', 'a\\nb\tc'])('fails if an idle process was writing %j', async (name) => {
    const { problem } = await runJob('exec >"$OUT"; sleep 600 &', name);
    expect(problem).toBe(`a process in the background was still writing ${name}`);
  });

  test('succeeds if an idle process only reads its result, and writes a log', async () => {
    expect(await runJob('echo whole >out; sleep 600 <out >log &')).toEqual({
      problem: undefined,
      text: 'whole\n',
    });
  });

  test('fails if lsof cannot tell what a stopped process was writing', async () => {
    writeFileSync(join(root, 'lsof'), '#!/bin/sh\nexit 1\n', { mode: 0o755 });
    vi.stubEnv('PATH', `${root}:${process.env['PATH']}`);
    onTestFinished(() => void vi.unstubAllEnvs());
    expect((await runJob('exec >out; sleep 600 &')).problem).toContain('Install lsof');
  });
});

test('the listings of macOS and of POSIX give CPU times in hundredths of a second', () => {
  const listing = `
     70 Ss     0:00.07 50.0      00:10
     70 U+   125:01.50  0.0   03:00:00
    700 R      0:09.00 90.0      00:10
     70 Z      0:00.00  0.0      00:10
     70 R   1-02:03:04 50.0 2-04:06:08
     70 S     00:00:00  6.0      00:10`;
  expect(parseActivity(listing, 70)).toEqual([
    { isActive: false, ticks: 7 },
    { isActive: true, ticks: 750_150 },
    { isActive: true, ticks: 9_378_400 },
    { isActive: false, ticks: 60 },
  ]);
});
