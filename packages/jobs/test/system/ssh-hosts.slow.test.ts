// What a run meets at a host: its start-up file, its Node, its disks, and the questions of its login.
import { execFileSync } from 'node:child_process';
import {
  appendFileSync,
  chmodSync,
  chownSync,
  mkdirSync,
  readFileSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { fileURLToPath } from 'node:url';
import { type CliEnd, CliProcess } from '@rserpool/testkit/cli-process';
import { lacks, missingProgram } from '@rserpool/testkit/needs';
import { missingSshd } from '@rserpool/testkit/sshd';
import { until } from '@rserpool/testkit/until';
import { afterEach, describe, expect, test } from 'vitest';
import { findScript } from '../../src/ssh/host-node.ts';
import { host, path, read, run, runWith, useLab } from './ssh-lab.ts';

useLab();
const isLacking = lacks(missingSshd(), missingProgram('tmux'));
const script = (place: string, code: string): void =>
  writeFileSync(place, `#!/bin/sh\n${code}\n`, { mode: 0o755 });

/** Runs a job on host `a`. The run takes a script of 5 MB for its own Node, because compressing the real one costs seconds. */
function runWithSmallNode(...options: string[]): Promise<CliEnd> {
  writeFileSync(
    path('node'),
    '#!/bin/sh\n[ "$1" = -p ] || exec ~/hidden "$@"; sha256sum <"$0" | cut -c 1-64; exit\n',
  );
  appendFileSync(path('node'), '#'.repeat(5_000_000));
  writeFileSync(path('small.cjs'), `process.execPath = '${path('node')}';`);
  return runWith(
    ['NODE_OPTIONS=--require ./small.cjs'],
    '--here',
    '-S',
    'a',
    ...options,
    'echo',
    ':::',
    '1',
  ).end();
}

describe.skipIf(isLacking)('a host', { timeout: 120_000 }, () => {
  test('simulates with the Node that the run has found', async () => {
    await host('a');
    const study = [
      ...'sim run --vary elements=1 --repetitions 2 -S a --ssh'.split(' '),
      `ssh -F ${path('config')}`,
    ];
    const simulation = new CliProcess(study, {
      within: ['env', '-C', path(''), `XDG_CACHE_HOME=${path('cache')}`],
    });
    expect(await simulation.end()).toMatchObject({ code: 0 });
  });

  test.each(['with', 'without'])('reads its .bashrc before what the run has sent, %s Perl', async (perl) => {
    const { home } = await host('a');
    if (perl === 'without') script(`${home}/conda/bin/perl`, 'exit 1');
    appendFileSync(`${home}/.bashrc`, 'echo Welcome; cd /; unset TEXT; f() { echo theirs; }; set -euf\n');
    script(path('tool'), 'echo "ours $MKL_NUM_THREADS"');
    const variables = [
      `PATH=${path('')}:/usr/bin`,
      'MKL_NUM_THREADS=1',
      `TEXT=it's\n$a`,
      'BASH_FUNC_f%%=() { echo f; }',
    ];
    const job = 'false; module load {}; echo $LOADED too*; printenv TEXT BASH_ENV; f; exec bash -c tool';
    const end = await runWith(variables, '--here', '-S', 'a', job, ':::', 'gcc').end();
    expect(end).toEqual({ code: 0, stdout: "gcc tool\nit's\n$a\nf\nours 1", stderr: '' });
    const one = run('-S', 'a', '--var', 'MKL_NUM_THREADS=2', 'ls; tool $MKL_NUM_THREADS', ':::', 'x');
    expect((await one.end()).stdout).toBe('base tool 2 x');
  });

  test('may have an old Node in its PATH, and a new one in conda', async () => {
    const server = await host('a', { node: 'miniforge3/envs/web/bin/node' });
    script(`${server.home}/conda/bin/node`, 'echo v18.19.0');
    expect(await run('-S', 'a', 'echo', ':::', '1').end()).toMatchObject({ code: 0, stdout: '1' });
    await until(() => expect(server.scratchFiles).toEqual([]));
  });

  test('without Node gets ours, once for a shared home, and again if it is damaged', async () => {
    const server = await host('a b', { node: 'hidden' });
    const uploads = async (): Promise<number> => {
      const { stderr, ...end } = await run('-S', 'a,b', '--nonall', 'echo 1').end();
      expect(end, stderr).toEqual({ code: 0, stdout: '1\n1' });
      return stderr.split('copying').length - 1;
    };
    expect([await uploads(), await uploads()]).toEqual([1, 0]);
    truncateSync(`${server.home}/.cache/rserpool/node-${process.version}-${process.arch}`, 1_000_000);
    expect(await uploads()).toBe(1);
  });

  test.each([
    ['altered', '/bin/gzip -d; echo more'],
    ['cut short', 'echo Disk quota exceeded >&2; exit 1'],
  ])('keeps no Node that was %s', async (_, gzip) => {
    const server = await host('a', { node: 'hidden' });
    script(`${server.home}/conda/bin/gzip`, gzip);
    const { code, stderr } = await run('-S', 'a', 'echo', ':::', '1').end();
    expect(stderr).toMatch(/cannot use ours in its cache \((its checksum is wrong|Disk quota exceeded)\)/);
    expect([code, server.scratchFiles]).toEqual([5, []]);
  });

  test('with a full home keeps our Node below --tmpdir, for later runs too', async () => {
    mkdirSync(path('small'));
    await host('a', {
      node: 'hidden',
      within: [
        'unshare',
        '-m',
        'sh',
        '-c',
        'mount -t tmpfs -o size=1m tmpfs "$0" && exec "$@"',
        path('small'),
      ],
      variables: { XDG_CACHE_HOME: path('small') },
    });
    expect((await runWithSmallNode()).stderr).toMatch(
      /in its cache \(less than \d+ MiB are free\) or in its temporary folder .* --tmpdir/,
    );
    const first = await runWithSmallNode('--tmpdir', 'large disk');
    expect(first.stdout, first.stderr).toBe('1');
    expect(first.stderr.match(/computer's to .* \(/g)).toEqual(["computer's to large disk ("]);
    expect(await runWithSmallNode('--tmpdir', '~/large disk')).toEqual({ code: 0, stdout: '1', stderr: '' });
  });

  test('uses --tmpdir when a quota ends the first upload', async () => {
    const { home } = await host('a', { node: 'hidden' });
    script(`${home}/conda/bin/gzip`, 'rm "$0"; echo Disk quota exceeded >&2; exit 1');
    const { stdout, stderr } = await runWithSmallNode('--tmpdir', '~/large');
    expect(stdout, stderr).toBe('1');
    expect(stderr).toMatch(/computer's to its cache .*\n.*computer's to ~\/large/);
  });

  test('explains that a dynamically linked Node cannot be copied', async () => {
    await host('a', { node: 'hidden', variables: { XDG_CACHE_HOME: '/dev/null/missing' } });
    script(path('node'), 'echo "$0: error while loading shared libraries: libnode.so.127" >&2; exit 127');
    writeFileSync(
      path('conda.cjs'),
      `process.execPath = '${path('node')}';
      Object.defineProperty(process, 'config', { value: { variables: { node_shared: true } } });`,
    );
    const options = ['-S', 'a', '--tmpdir', '~/large', 'echo', ':::', '1'];
    const { code, stderr } = await runWith(['NODE_OPTIONS=--require ./conda.cjs'], ...options).end();
    expect(stderr).toMatch(/in ~\/large \(error while loading .* dynamically linked.* official build/);
    expect(code).toBe(5);
  });

  test('runs no Node from a temporary folder that another account could have changed', () => {
    const folder = path('node-for-test');
    mkdirSync(folder, { mode: 0o700 });
    script(`${folder}/node-v99`, 'echo v99.0.0');
    const candidates = (): string =>
      execFileSync('sh', ['-c', `${findScript('mark', '/missing', path(''), '')} >/dev/null; echo "$@"`], {
        encoding: 'utf8',
      }).trim();
    symlinkSync(folder, path('node-for-link'));
    expect(candidates()).toBe(`${folder}/node-v99`);
    chmodSync(path(''), 0o775);
    expect(candidates()).toBe('');
    chmodSync(path(''), 0o1777);
    expect(candidates()).toBe(`${folder}/node-v99`);
    chmodSync(folder, 0o770);
    expect(candidates()).toBe('');
    chmodSync(folder, 0o700);
    chownSync(folder, 65_534, 65_534);
    expect(candidates()).toBe('');
  });

  test('runs scripts in its cache or in --tmpdir, whichever is usable', async () => {
    const { home } = await host('a');
    script(path('where'), 'pwd');
    const ended = (...options: string[]) =>
      run('-S', 'a', ...options, '--bf', 'where', './where', ':::', '1').end();
    expect((await ended()).stdout).toContain(`${home}/.cache/rserpool/`);
    expect((await ended('--tmpdir', '~/large disk')).stdout).toContain(`${home}/large disk/`);
    const { stdout, stderr } = await ended('--tmpdir', '~/../tmp');
    expect(stdout).toContain(`${home}/.cache/rserpool/`);
    expect(stderr).toContain('a cannot write or execute files in ~/../tmp');
  });

  test('leaves files in place if --wd is the shared folder that they come from', async () => {
    await host('a');
    mkdirSync(path('out'));
    writeFileSync(path('out/all'), '');
    const { ino } = statSync(path('out/all'));
    const options = ['-S', 'a', '-j4', '--wd', '.', '--bf', 'out', '--return', 'out'];
    const { code, stderr } = await run(
      ...options,
      'echo {} >>out/all',
      ':::',
      ...'1 2 3 4 5 6 7 8'.split(' '),
    ).end();
    expect([code, read('out/all').length, statSync(path('out/all')).ino], stderr).toEqual([0, 16, ino]);
  });

  test('repeats no finished job with --trust-log', async () => {
    await host('a');
    const options = ['--here', '-S', 'a', '-j1', '--joblog', 'log', 'echo', ':::', '1'];
    await runWith(['JOB_ID=1'], ...options).end();
    expect((await runWith(['JOB_ID=2'], ...options).end()).stderr).toMatch(/JOB_ID\n.* --trust-log/);
    expect((await runWith(['JOB_ID=3'], '--trust-log', ...options, '2').end()).stdout).toBe('2');
  });
});

/** Hosts behind a jump host. @returns their names */
async function behindGate(
  count: number,
  { settings = [], ...gate }: Parameters<typeof host>[1] = {},
): Promise<string[]> {
  const { port } = await host('n*');
  appendFileSync(path('config'), 'ProxyJump gate\n');
  await host('gate', {
    ...gate,
    settings: [...settings, 'DisableForwarding no', `PermitOpen 127.0.0.1:${port}`],
  });
  return Array.from({ length: count }, (_, index) => `n${index}`);
}

describe.skipIf(isLacking)('logins', { timeout: 120_000 }, () => {
  test.each([
    [24, []],
    [4, ['MaxStartups 2']],
  ])('of %i hosts pass a jump host with the limits %j', async (count, settings) => {
    const names = await behindGate(count, { settings });
    const end = await run('-S', names.join(), '--nonall', '-k', 'echo $PARALLEL_SSHLOGIN').end();
    expect(end, end.stderr).toMatchObject({ code: 0, stdout: names.toSorted().join('\n') });
  });

  test('keep the distance of --sshdelay', async () => {
    await host('a b');
    script(path('timed'), 'date +%s%3N >>times; exec ssh -F config "$@"');
    await run('-S', 'a,b', '--ssh', './timed', '--sshdelay', '2', '--nonall', 'true').end();
    const [first = 0, second = 0] = read('times').split('\n').map(Number);
    expect(second - first).toBeGreaterThan(1_000);
  });
});

describe.skipIf(isLacking)('in a terminal', { timeout: 120_000 }, () => {
  const command = fileURLToPath(new URL('../../../cli/bin/rserpool.js', import.meta.url));
  const tmux = (...args: string[]): string =>
    execFileSync('tmux', ['-S', path('tmux'), '-f', '/dev/null', ...args], { encoding: 'utf8' });
  const screen = (): string => tmux('capture-pane', '-p').trimEnd();
  const start = (hosts: string): void => {
    const line = `${process.execPath} ${command} run --here --ssh 'ssh -F config' -S ${hosts} -k echo job ::: 1 2`;
    script(path('session'), `trap : INT; ${line}; echo "ended $?"; read line; echo "got $line"; exec cat`);
    tmux('new-session', '-d', '-x', '200', '-y', '50', '-c', path(''), './session');
  };
  afterEach(() => void tmux('kill-server'));

  test('questions come one at a time, stay readable, and echo no secret', async () => {
    const [a] = [await host('a', { passphrase: 'sesame' }), await host('b', { passphrase: 'sesame' })];
    await host('c');
    writeFileSync(/UserKnownHostsFile (.*)/.exec(readFileSync(a.configFile, 'utf8'))?.[1] ?? '', '');
    start('a,b,c');
    for (const count of [1, 2, 3]) {
      await until(() => expect(screen().match(/Enter passphrase|yes\/no/g)?.length).toBe(count));
      await new Promise((done) => setTimeout(done, 1_200)); // the progress line would come twice
      expect(screen()).toMatch(/(\nEnter passphrase for key '[^']*':|\]\)\?)$/);
      tmux('send-keys', screen().endsWith('?') ? 'yes' : 'sesame', 'Enter');
    }
    await until(() => expect(screen()).toMatch(/job 1\n(.*\n)*job 2\n(.*\n)*ended 0$/));
    expect(screen()).not.toContain('sesame');
  });

  test('Ctrl+C at the question of a jump host gives the terminal back', async () => {
    start((await behindGate(2, { passphrase: 'sesame' })).join());
    await until(() => expect(screen()).toContain('Enter passphrase'));
    tmux('send-keys', 'C-c');
    await until(() => expect(screen()).toContain('ended 130'));
    tmux('send-keys', 'typed', 'Enter');
    await until(() => expect(screen()).toMatch(/\ntyped\ngot typed$/));
  });
});
