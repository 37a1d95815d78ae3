// `rserpool run` among other accounts, broken machines and processes of 1.0.0.
import { execFileSync, spawnSync } from 'node:child_process';
import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { lacks } from '@rserpool/testkit/needs';
import { builtRelease, lastRelease } from '@rserpool/testkit/releases';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { ExitCode } from '../../../cli/src/exit-code.ts';
import { CliProcess, type CliProcessOptions, endAll, startRegistrar } from '@rserpool/testkit/cli-process';

const released = { program: (await builtRelease(lastRelease)).command };
const root = mkdtempSync(join(tmpdir(), 'rserpool-lab-'));
afterAll(() => rmSync(root, { recursive: true, maxRetries: 5 }));
afterAll(endAll);

const whyNoMounts =
  spawnSync('unshare', ['--mount', '--uts', 'true']).status === 0 ? undefined : 'needs root and util-linux';
/** Runs a process after some lines of shell, with a host name and mounts of its own. */
const after = (script: string): CliProcessOptions => ({
  within: ['unshare', '--mount', '--uts', 'sh', '-ec', `cd ${root}; ${script}; exec "$@"`, 'sh'],
});

describe.skipIf(lacks(whyNoMounts))('in a lab', () => {
  let asap = '';
  beforeAll(async () => {
    chmodSync(root, 0o755);
    ({ asap } = await startRegistrar());
  });
  const run = (pool: string, args: readonly string[], options: CliProcessOptions = {}): CliProcess =>
    new CliProcess(['run', '--registrar', asap, '--pool', pool, ...args], options);
  async function serve(
    pool: string,
    args: readonly string[],
    options: CliProcessOptions = {},
  ): Promise<CliProcess> {
    const element = new CliProcess(
      ['serve', 'scripting', '--registrar', asap, '--pool', pool, '--jobs', '2', '--json', ...args],
      options,
    );
    await element.event('ready');
    return element;
  }

  test('two clients get 1,000 results once and whole from four machines, of which three fail', async () => {
    for (const folder of ['bin', 'small', 'a', 'b']) mkdirSync(join(root, folder));
    // It does not notice a full disk.
    writeFileSync(join(root, 'bin/model'), '#!/bin/sh\nprintf %0100000d $1 >$1.out 2>/dev/null; echo $1\n', {
      mode: 0o755,
    });
    const installed = `PATH=${root}/bin:$PATH`;
    const [doomed] = await Promise.all(
      [
        `hostname doomed; ${installed}`,
        `hostname good; ${installed}`,
        'hostname bare',
        `hostname full; ${installed}; mount -t tmpfs -o size=80k none small; export TMPDIR=${root}/small`,
      ].map((script) => serve('Lab', [], after(script))),
    );
    const values = Array.from({ length: 500 }, (_, index) => String(index + 1));
    const clients = ['a', 'b'].map((name) =>
      run('Lab', ['-k', '--return', '{}.out', 'model', ':::', ...values], after(`cd ${name}`)),
    );
    for (const client of clients) await client.line('100');
    for (const client of clients) expect(client.stdout).not.toContain('500'); // neither waits for the other
    doomed?.kill('SIGKILL');
    for (const client of clients)
      expect(await client.end(), client.stderr).toMatchObject({ code: 0, stdout: values.join('\n') });
    for (const name of ['a', 'b']) {
      expect(readdirSync(join(root, name))).toHaveLength(500);
      expect(
        values.filter(
          (value) => readFileSync(join(root, name, `${value}.out`), 'utf8') !== value.padStart(100_000, '0'),
        ),
      ).toEqual([]);
    }
    const told = clients.map(({ stderr }) => stderr).join('\n');
    expect(told).toMatch(/bare rests.*model: command not found/);
    expect(told).toContain('could not run on full (no space left');
  });

  test.each([
    ['the element', ':'],
    ['the job that filled it', 'sleep 2; rm big'],
  ])('a job that met a full disk runs again, although %s has made room since', async (_, cleanUp) => {
    const folder = mkdtempSync(join(root, 'room-'));
    const [pool, small] = [basename(folder), join(folder, 'small')];
    mkdirSync(small);
    await serve(pool, [], after(`mount -t tmpfs -o size=400k none ${small}; export TMPDIR=${small}`));
    // The first attempts take turns by means of files; the later ones only write their result.
    const script = `
      reached() { touch ${folder}/$1; }
      await() { until [ -e ${folder}/$1 ]; do sleep 0.01; done; }
      if [ $1 = filler ] && [ ! -e ${folder}/full ]; then
        await started; cat /dev/zero >big; ln -s "$PWD/big" ${folder}/big; reached full; await written; ${cleanUp}
      elif [ ! -e ${folder}/full ]; then
        reached started; await full; printf %0100000d 1 >$1.out; reached written
        while [ -e ${folder}/big ]; do sleep 0.01; done; exit 0
      fi
      printf %0100000d 1 >$1.out`;
    writeFileSync(join(folder, 'script'), script);
    const words = ['--return', '{}.out', `sh ${folder}/script`, ':::', 'filler', 'writer'];
    const client = run(pool, words, after(`cd ${folder}`));
    expect(await client.end(), client.stderr).toMatchObject({ code: 0 });
    expect(statSync(join(folder, 'writer.out')).size).toBe(100_000);
    expect(client.stderr).toContain('no space left');
  });

  test('a machine whose disk is too small for a job in each slot runs fewer at once', async () => {
    const small = mkdtempSync(join(root, 'crowded-'));
    await serve(
      'Crowded',
      ['--jobs', '4'],
      after(`mount -t tmpfs -o size=800k none ${small}; export TMPDIR=${small}`),
    );
    // The first four jobs write when all have begun, and keep their files until all have written.
    const meeting = (folder = mkdtempSync(join(root, 'met-'))): string =>
      `touch ${folder}/{}; until [ $(ls ${folder} | wc -l) -ge 4 ]; do sleep 0.01; done`;
    const job = `${meeting()}; printf %0300000d 1 >big; ${meeting()}; wc -c <big`;
    const { code, stdout, stderr } = await run('Crowded', [job, ':::', '1', '2', '3', '4']).end();
    expect([code, stdout], stderr).toEqual([0, Array(4).fill('300000').join('\n')]);
    expect(stderr).toMatch(/no space left.*so fewer run there at once/);
    expect(stderr).not.toContain('runs again');
  });

  test('only the owner runs jobs, with either release, unless all accounts are allowed', async () => {
    await Promise.all([serve('Own', []), serve('Local', ['--allow-local'])]);
    // The capability only lets it read a clone in root's home.
    const reads = [
      '--inh-caps=+dac_read_search',
      '--ambient-caps=+dac_read_search',
      '--securebits=+no_setuid_fixup',
    ];
    const other = { within: ['setpriv', '--reuid=61002', '--regid=61002', '--clear-groups', ...reads] };
    const job = ['echo', ':::', 'ran'];
    const allowed = [run('Own', job, released), run('Local', job, other)];
    for (const client of allowed) expect(await client.end()).toMatchObject({ code: 0, stdout: 'ran' });
    for (const client of [run('Own', job, other), run('Own', job, { ...other, ...released })]) {
      expect(await client.end()).toMatchObject({ code: ExitCode.noElement, stdout: '' });
      expect(client.stderr).toContain('--allow-local');
    }
  });

  test('an element of 1.0.0 gets blocks, links and variables, and jobs with several slots', async () => {
    await serve('Released', [], released);
    execFileSync('sh', ['-c', 'mkdir in; echo x >in/file; ln -s file in/link'], { cwd: root });
    const piped = run(
      'Released',
      ['--pipe', '--basefile', 'in', 'cat - in/link; echo $V'],
      after('export V=7'),
    );
    piped.input('a\n');
    piped.endInput();
    expect(await piped.end()).toMatchObject({ code: 0, stdout: 'a\nx\n7' });
    expect(await run('Released', ['--cpus', '2', 'echo', ':::', 'a']).end()).toMatchObject({
      code: 0,
      stdout: 'a',
    });
  });

  test('after the disk of the client was full, the same line leaves every result once and whole', async () => {
    await serve('Disk', []);
    const twice =
      'mkdir disk; mount -t tmpfs -o size=100k none disk; "$@" >>disk/all && exit 9; mount -o remount,size=1m disk; "$@" >>disk/all; exec cat disk/all';
    const { stdout, stderr } = await run(
      'Disk',
      ['-k', '--joblog', 'disk.log', 'printf %040000d', ':::', '1', '2', '3', '4'],
      after(twice),
    ).end();
    expect(stdout.replaceAll('0'.repeat(39_999), '')).toBe('1234');
    expect(stderr).toMatch(
      /^rserpool: cannot write to stdout: ENOSPC[^\n]*\nrserpool: 2 jobs are skipped[^\n]*$/,
    );
  });
});
