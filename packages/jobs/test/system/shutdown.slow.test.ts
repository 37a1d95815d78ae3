// Whoever shuts a machine down may signal its jobs too, in any order. The step `slurm` of .ci/long does that with real Slurm.
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CliProcess, endAll, startRegistrar } from '@rserpool/testkit/cli-process';
import { lacks, missingLinux, missingProgram } from '@rserpool/testkit/needs';
import { until } from '@rserpool/testkit/until';
import { afterAll, afterEach, describe, expect, test } from 'vitest';
import { kill, processIds, readText, stateOf } from '../../src/element/process-table.ts';

const root = mkdtempSync(join(tmpdir(), 'rserpool-shutdown-'));
afterEach(endAll);
afterAll(() => rmSync(root, { recursive: true }));

const parentOf = (pid: number): number =>
  Number(/^PPid:\s*(\d+)/m.exec(readText(`/proc/${pid}/status`))?.[1]);
const treeOf = (pid: number): number[] => [
  pid,
  ...processIds()
    .filter((other) => parentOf(other) === pid)
    .flatMap(treeOf),
];
const signalAll = (pids: readonly number[], signal: NodeJS.Signals): void =>
  pids.forEach((pid) => kill(pid, signal));

/** A machine of this kind, and a run whose first attempt waits in `pause`. */
async function start(kind: string, wordsWith: (pause: string) => readonly string[]) {
  const folder = mkdtempSync(join(root, 'test-'));
  const [scratch, mark] = [join(folder, 'scratch'), join(folder, 'pid')];
  mkdirSync(scratch);
  mkdirSync(join(folder, 'project'));
  writeFileSync(join(folder, 'project/input'), 'data');
  const where =
    kind === 'worker' ? ['-S', ':', '--tmpdir', scratch] : ['--registrar', (await startRegistrar()).asap];
  const serve = () =>
    kind === 'worker'
      ? undefined
      : new CliProcess(['serve', 'scripting', ...where], { within: ['env', `TMPDIR=${scratch}`] });
  serve();
  const pause = `{ [ -e ${mark} ] || { echo $$ >${mark}; sleep 600; }; }`;
  const run = new CliProcess(['run', ...where, ...wordsWith(pause), ':::', 'whole'], {
    within: ['env', '-C', folder],
  });
  const shell = (): number => Number(readFileSync(mark, 'utf8'));
  await until(() => existsSync(mark) && shell() > 0 && treeOf(shell()).length > 1);
  const [job, machine] = [treeOf(shell()), treeOf(parentOf(parentOf(shell())))];
  const ended = (pids: readonly number[]) => until(() => pids.every((pid) => !stateOf(pid).isAlive));
  return { run, job, machine, serve, ended, scratch };
}

describe.skipIf(lacks(missingLinux('/proc'), missingProgram('perl'))).each(['worker', 'element'])(
  '%s',
  (kind) => {
    test.each<[string, NodeJS.Signals, (pause: string) => string[]]>([
      ['a job', 'SIGTERM', (pause) => [`${pause} && echo`]],
      ['a job', 'SIGKILL', (pause) => [`${pause} && echo`]],
      ['a job that reports 143', 'SIGTERM', (pause) => [`trap 'exit 143' TERM; ${pause} && echo`]],
      ['a set-up', 'SIGTERM', (pause) => ['--env', 'project', '--setup', pause, 'echo']],
    ])('%s that gets %s before its machine runs again', async (_, signal, words) => {
      const { run, job, machine, serve, ended } = await start(kind, words);
      signalAll(job, signal);
      await ended(job);
      signalAll(machine, signal);
      serve();
      expect(await run.end()).toMatchObject({ code: 0, stdout: 'whole' });
    });

    test.each([0, 1])(
      "after Slurm's SIGCONT, a job that exits with %i on SIGTERM runs again",
      async (code) => {
        const { run, job, machine, serve, ended } = await start(kind, (pause) => [
          `trap 'exit ${code}' TERM; ${pause}; echo`,
        ]);
        signalAll(machine, 'SIGCONT');
        signalAll(job, 'SIGTERM');
        await ended(job);
        signalAll(machine, 'SIGTERM');
        serve();
        expect(await run.end()).toMatchObject({ code: 0, stdout: 'whole' });
      },
    );

    test('a job that is killed on a machine that stays has failed', async () => {
      const { run, job } = await start(kind, (pause) => [`${pause} && echo`]);
      signalAll(job, 'SIGTERM');
      expect((await run.end()).code).toBe(1);
      expect(run.stderr).toContain('killed by signal 15');
    });

    test.each([0, 3])('a job that exits with %i while its machine drains keeps that result', async (code) => {
      const { run, job, machine } = await start(kind, (pause) => [`${pause}; echo {} first; exit ${code}`]);
      signalAll(machine.slice(0, 1), 'SIGCONT');
      signalAll(machine.slice(0, 1), 'SIGTERM');
      signalAll(job.slice(1), 'SIGTERM');
      expect(await run.end()).toMatchObject({ code: Math.sign(code), stdout: 'whole first' });
    });

    test('a machine that exits without its keeper ends its jobs and removes their files', async () => {
      const { job, machine, ended, scratch } = await start(kind, (pause) => [
        ...['--basefile', 'project/input'],
        `trap '' TERM; ${pause}; echo`,
      ]);
      const [main = 0] = machine;
      const keeper = machine.filter((pid) => readText(`/proc/${pid}/cmdline`).includes('rserpool-keeper'));
      const folders = readdirSync(scratch);
      expect([keeper.length, folders.length]).toEqual([1, 1]);
      signalAll(keeper, 'SIGKILL');
      signalAll([main], 'SIGTERM');
      signalAll([main], 'SIGINT');
      await ended([main]);
      expect(readdirSync(scratch)).not.toContain(folders[0]);
      await ended(job);
    });
  },
);
