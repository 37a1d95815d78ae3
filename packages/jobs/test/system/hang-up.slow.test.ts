// Runs whose terminal is closed while their jobs work.
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { startRegistrar } from '@rserpool/testkit/cli-process';
import { lacks, missingProgram } from '@rserpool/testkit/needs';
import { missingSshd } from '@rserpool/testkit/sshd';
import { until } from '@rserpool/testkit/until';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { environmentOf, kill, processIds, stateOf } from '../../src/element/process-table.ts';
import { host, path, read, run, useLab } from './ssh-lab.ts';

useLab();
const launcher = fileURLToPath(new URL('../../../cli/bin/rserpool.js', import.meta.url));
const job = 'echo {} >>starts; until [ -e go ]; do sleep 0.1; done; echo {}';
const jobs = `--here -j1 '${job}' ::: a b`;

const tmux = (...args: string[]): string =>
  execFileSync('tmux', ['-S', path('tmux'), '-f', '/dev/null', ...args], { encoding: 'utf8' });
const type = (line: string): void => void tmux('send-keys', line, 'Enter');
const install = (name: string, code: string): void =>
  writeFileSync(path(`node_modules/.bin/${name}`), `#!/bin/sh\n${code}\n`, { mode: 0o755 });

/** In the environment of everything that the terminal has started. */
const mark = (): string => `TEST_TERMINAL=${path('')}`;
const started = (): readonly number[] => processIds().filter((pid) => environmentOf(pid).includes(mark()));

async function closeDuringFirstJob(): Promise<void> {
  await until(() => existsSync(path('starts')));
  const shell = Number(tmux('display-message', '-p', '#{pane_pid}'));
  tmux('kill-server');
  await until(() => !stateOf(shell).isAlive); // it has passed SIGHUP on
}

async function expectEachJobOnce(): Promise<void> {
  writeFileSync(path('go'), '');
  await until(() => expect(read('out')).toBe('a\nb\n'));
  expect(read('starts')).toBe('a\nb\n');
}

describe.skipIf(lacks(missingSshd(), missingProgram('tmux')))(
  'a closed terminal',
  { timeout: 120_000 },
  () => {
    beforeEach(() => {
      mkdirSync(path('node_modules/.bin'), { recursive: true });
      symlinkSync(launcher, path('node_modules/.bin/rserpool'));
      const variables = [
        mark(),
        'HISTFILE=/dev/null',
        'IGNOREEOF=1000000', // a shell that sees the end of its terminal before SIGHUP would exit, and not pass the signal on
        `PATH=${path('node_modules/.bin')}:${process.env['PATH'] ?? ''}`,
      ];
      tmux('new-session', '-d', '-x', '200', '-c', path(''), 'env', ...variables, 'bash', '--norc');
    });
    afterEach(async () => {
      spawnSync('tmux', ['-S', path('tmux'), 'kill-server']);
      for (const pid of started()) kill(pid, 'SIGTERM');
      await until(() => expect(started()).toEqual([]));
    });

    test('does not end local jobs under nohup and npx', async () => {
      type(`nohup npx --offline --no-update-notifier rserpool run -S : ${jobs} </dev/null >out 2>errors &`);
      await closeDuringFirstJob();
      await until(() => expect(read('errors')).toMatch(/the run continues; 'kill \d+'/));
      await expectEachJobOnce();
      await until(() => expect(started()).toEqual([]));
    });

    test('does not end an ssh that has asked there, and later logins ask nothing', async () => {
      const server = await host('a', { passphrase: 'sesame' });
      type(
        `nohup rserpool run --ssh 'ssh -F config' -S a --here -j1 '[ {} != c ] || sleep 600; ${job}' ::: a b c >out 2>errors`,
      );
      await until(() => expect(tmux('capture-pane', '-p')).toContain('Enter passphrase'));
      type('sesame');
      await closeDuringFirstJob();
      await expectEachJobOnce();
      server.signalLogins('SIGKILL');
      await until(() => expect(read('errors')).toContain('no terminal left'));
    });

    test('ends neither the run nor the machine of a standing pool', async () => {
      const { asap } = await startRegistrar();
      type(
        `export RSERPOOL_REGISTRAR=${asap}; nohup rserpool serve scripting & nohup rserpool run ${jobs} >out 2>errors &`,
      );
      await closeDuringFirstJob();
      await expectEachJobOnce();
    });

    describe('with Slurm', () => {
      const line = `rserpool run --slurm 1 --slurm-listen 127.0.0.1:0 ${jobs} >out 2>errors &`;
      beforeEach(() => {
        install('sbatch', 'cat >batch; setsid sh batch >/dev/null 2>&1 & echo 7');
        install('squeue', 'echo 7 1 RUNNING None');
        install('scancel', 'echo "$@" >>cancelled');
      });

      test('keeps the machines under nohup', async () => {
        type(`nohup ${line}`);
        await closeDuringFirstJob();
        await expectEachJobOnce();
        await until(() => expect(read('cancelled')).toBe('--quiet 7\n'));
      });

      test('otherwise ends the run, which says so and gives the machines back', async () => {
        type(line);
        await closeDuringFirstJob();
        await until(() => expect(started()).toEqual([]));
        expect(read('errors')).toMatch(/received SIGHUP, so the run and its jobs end.* nohup/);
        expect(read('cancelled')).toBe('--quiet 7\n');
      });
    });

    const producer = '(seq 2; printf 12; sleep 600)';
    test.each([
      [`${producer} | rserpool run -S : job`, 'start it with nohup'],
      [`${producer} | nohup sh -c 'rserpool run -S : job; exit'`, 'may be incomplete'],
      [`${producer} | nohup rserpool run -S : --pipe -N1 xargs job`, 'may be incomplete'],
      [`nohup rserpool run -S : job :::: <${producer}`, 'may be incomplete'],
    ])('ends `%s` without its partial line', async (line, cause) => {
      install('job', 'echo $1 >>starts');
      type(`${line} >out 2>errors &`);
      await closeDuringFirstJob();
      await until(() => expect(started()).toEqual([]));
      expect(read('errors')).toContain(cause);
      expect(read('starts')).not.toContain('12');
    });

    test('leaves a disowned run its exit code', async () => {
      type(`(rserpool run -S : ${jobs} >out 2>errors; echo $? >code) & disown`);
      await closeDuringFirstJob();
      await expectEachJobOnce();
      await until(() => expect(read('code')).toBe('0\n'));
    });

    test('is reported if it ends the reader of the output', async () => {
      type(`nohup rserpool run -S : -j1 '${job}' ::: 1 2 3 4 5 2>errors | cat &`);
      await closeDuringFirstJob();
      writeFileSync(path('go'), '');
      await until(() => expect(read('errors')).toContain('The program that read its output has ended'));
    });
  },
);

test.skipIf(lacks(missingProgram('setsid')))(
  'a supervisor without a terminal can stop a run by SIGHUP',
  async () => {
    const client = run('-S', ':', job, ':::', 'a');
    await until(() => existsSync(path('starts')));
    client.kill('SIGHUP');
    expect((await client.end()).stderr).toContain('received SIGHUP');
    expect(client.signal).toBe('SIGHUP');
  },
);
