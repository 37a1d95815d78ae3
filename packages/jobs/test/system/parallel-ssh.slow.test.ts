// `rserpool run -S HOST` against OpenSSH's server, beside GNU parallel on this machine and through ssh.
import { spawnSync } from 'node:child_process';
import { appendFileSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { lacks, missingProgram } from '@rserpool/testkit/needs';
import { missingSshd, Sshd } from '@rserpool/testkit/sshd';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { linesIn, Workplace } from './beside-parallel.ts';

const lines = linesIn('scripts.txt');
const differing = lines.filter((line) => line.startsWith('! ')).map((line) => line.slice(2));
const settings = 'threads=${OMP_NUM_THREADS:-all} reference=${REFERENCE:-default}';
const read = (name: string): string => `@${name}\nACGT\n+\nIIII\n`;
const inputs = {
  'step.sh': `#!/bin/sh\necho "$# $* ${settings}"\n`,
  'venv/bin/tool': `#!/bin/sh\necho "tool $* ${settings}"\n`,
  'venv/bin/sort': '#!/bin/sh\necho "not the sort of the system"\n',
  'venv/bin/activate': 'export VIRTUAL_ENV=$PWD/venv PATH=$PWD/venv/bin:$PATH\n',
  'lib/Words.pm': 'sub Words::twice { "@_ @_\\n" } 1;\n',
  'settings.env': 'OMP_NUM_THREADS=2\nREFERENCE="hg 38"\n',
  'docs/a.txt': 'one\ntwo words\n',
  'docs/b c.txt': 'one more\n',
  ...Object.fromEntries(['a_1', 'a_2', 'b_1', 'b_2'].map((name) => [`reads/${name}.fq`, read(name)])),
  hosts: '# the lab\na\n2/b\n',
  samples: 'a\nb\n',
  commands: './step.sh first | tr a-z A-Z\necho "$((6 * 7))" >answer\n',
  'table.tsv': 'sample\tdepth\na\t10\nb\t30\n',
};
const root = mkdtempSync(join(tmpdir(), 'rserpool-scripts-'));
afterAll(() => rmSync(root, { recursive: true }));
const [gnu, here] = [new Workplace(join(root, 'theirs'), inputs), new Workplace(join(root, 'ours'), inputs)];

describe.skipIf(lacks(missingProgram('parallel'), missingSshd()))(
  'scripts for GNU parallel, through ssh',
  () => {
    let login: string;
    beforeAll(async () => {
      const sshd = await Sshd.start({ variables: { ONLY_THERE: 'leaks', REFERENCE: 'of the host' } });
      // One login for all lines, which halves their time.
      const shared = ['-F', sshd.configFile, '-o', `ControlPath=${join(root, 'ssh')}`];
      spawnSync('ssh', [...shared, '-MNf', sshd.name], { stdio: 'ignore' });
      login = ['ssh', ...shared, sshd.name].join(' ');
      return async () => {
        spawnSync('ssh', [...shared, '-O', 'exit', sshd.name], { stdio: 'ignore' });
        await sshd.stop();
      };
    });
    const both = (line: string) => Promise.all([gnu.theirs(line), here.ours(line, ['--here', '-S', login])]);

    test('at least 97 % of the lines are the same', () => {
      expect(differing.length / lines.length).toBeLessThanOrEqual(0.03);
    });

    test.each(lines.filter((line) => !line.startsWith('! ')))('the same: %s', async (line) => {
      const [expected, { stderr, ...got }] = await both(line);
      expect(got, stderr).toEqual(expected);
    });

    test('without --here, a run says once which settings stay behind', async () => {
      const line = '. venv/bin/activate; export OMP_NUM_THREADS=1; P -j2 true ::: a b c';
      const { stderr } = await here.ours(line, ['-S', login]);
      const notices = [...stderr.matchAll(/do not get your (.*); --here/g)];
      // The machine that runs this test may have more such settings.
      expect(notices.map(([, names]) => names?.split(', '))).toEqual([
        expect.arrayContaining(['OMP_NUM_THREADS', 'PATH', 'VIRTUAL_ENV']),
      ]);
    });

    test.each(differing)('differs, and says so: %s', async (line) => {
      const [expected, { stderr, ...got }] = await both(line);
      expect(got).not.toEqual(expected);
      expect(stderr).toMatch(/^rserpool: .*(not supported|is skipped)/);
    });
  },
);

describe.skipIf(lacks(missingProgram('parallel', 'rsync'), missingSshd()))('lines with -S', () => {
  const remote = linesIn('remote-lines.txt');
  let sshd: Sshd;
  beforeAll(async () => {
    sshd = await Sshd.start({ name: 'a b' });
    appendFileSync(sshd.configFile, `ControlPath ${join(root, 'remote')}\n`);
    const ssh = (...args: string[]): unknown =>
      spawnSync('ssh', ['-F', sshd.configFile, ...args, 'a'], { stdio: 'ignore' });
    // The lines remove files where they start.
    expect(String(spawnSync('ssh', ['-F', sshd.configFile, 'a', 'pwd']).stdout)).toBe(`${sshd.home}\n`);
    ssh('-MNf');
    mkdirSync(join(root, 'theirs/.parallel'), { recursive: true });
    writeFileSync(join(root, 'theirs/.parallel/ignored_vars'), 'HOME\nPWD\nSHLVL\nTMPDIR\n_\n');
    return async () => {
      ssh('-O', 'exit');
      await sshd.stop();
    };
  });

  /** Adds the files that a line leaves in the home folder of the hosts. */
  async function withHome<T>(work: () => Promise<T>): Promise<T & { home: string }> {
    const names = (): string[] => readdirSync(sshd.home).filter((name) => !/^(\.|conda$)/.test(name));
    for (const name of names()) rmSync(join(sshd.home, name), { recursive: true });
    writeFileSync(join(sshd.home, 'notes'), 'at home\n');
    const ending = await work();
    const { stdout } = spawnSync(
      'find',
      ['/dev/null', ...names(), '-type', 'f', '-exec', 'cksum', '{}', '+'],
      { cwd: sshd.home },
    );
    return { ...ending, home: String(stdout).split('\n').sort().join('\n') };
  }

  test('with --here, at least 90 % of 80 are the same', () => {
    expect(remote.length).toBeGreaterThanOrEqual(80);
    expect(remote.filter((line) => line.includes(' #both ')).length / remote.length).toBeLessThanOrEqual(0.1);
  });

  describe.each(['without', 'with'])('%s --here', (mode) => {
    test.each(remote)('%s', async (text) => {
      const [code = '', when, words] = text.split(/ #(plain|both) /);
      // Without RSYNC_OLD_ARGS, this GNU parallel loses results with a space in their name.
      const line = `THERE=${sshd.home}; export RSYNC_OLD_ARGS=1 PARALLEL_SSH='ssh -F ${sshd.configFile}'; ${code}`;
      const isHere = mode === 'with';
      // GNU parallel's way to ask for the same. A line that names files keeps its folder, as it does with --here.
      const asHere = /--(wd|tr|tf|bf|basefile|return)/.test(code) ? '--env _' : '--env _ --wd "$PWD"';
      const expected = await withHome(() => gnu.theirs(line, isHere ? asHere : ''));
      const { stderr, ...got } = await withHome(() => here.ours(line, isHere ? ['--here'] : []));
      if (when === undefined || (when === 'plain' && isHere)) return expect(got, stderr).toEqual(expected);
      expect(got).not.toEqual(expected);
      expect(stderr).toContain(words);
    });
  });
});
