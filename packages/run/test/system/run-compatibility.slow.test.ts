// `run` beside release 0.1, whose own command says what a command line meant.
import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { lacks, missingLinux, missingProgram } from '@rserpool/testkit/needs';
import { builtRelease } from '@rserpool/testkit/releases';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { CliProcess, endAll, startRegistrar } from '@rserpool/testkit/cli-process';

const isSkipped = lacks(missingLinux('/proc'), missingProgram('git'));
const today = fileURLToPath(new URL('../../../cli/bin/rserpool.js', import.meta.url));
const earlier = isSkipped ? '' : (await builtRelease('6cb51ea1')).command;
const root = mkdtempSync(join(tmpdir(), 'rserpool-run-compatibility-'));
const machineTmp = join(root, 'tmp');
let asap: string;

beforeAll(async () => {
  if (isSkipped) return;
  mkdirSync(machineTmp);
  ({ asap } = await startRegistrar());
  const within = ['env', 'SCRATCH=/of/the/machine', `TMPDIR=${machineTmp}`];
  const machines = { Earlier: [earlier], Today: [today], Switched: [today, '--compatibility', '0.1'] };
  await Promise.all(
    Object.entries(machines).map(([pool, [program = '', ...options]]) => {
      const args = ['serve', 'scripting', '--registrar', asap, '--pool', pool, '--jobs', '2', '--json'];
      return new CliProcess([...args, ...options], { program, within }).event('ready');
    }),
  );
});
afterAll(async () => {
  await endAll();
  rmSync(root, { recursive: true, maxRetries: 5 });
});

/** Shell functions that run one job at a time, by client and machine. */
const runs = {
  earlier: `node ${earlier} run --pool Earlier`,
  today: `node ${today} run --pool Today`,
  switched: `RSERPOOL_COMPATIBILITY=0.1 node ${today} run --pool Today`,
  'switched, on a machine of 0.1': `node ${today} run --compatibility 0.1 --pool Earlier`,
  'earlier, on a switched machine': `node ${earlier} run --pool Switched`,
};
type Way = keyof typeof runs;

/** Runs a script in a new folder. It has the functions `run` and `first`. */
function shell(script: string, way: Way, first = way): Promise<Record<'stdout' | 'stderr', string>> {
  const functions = `run() { ${runs[way]} "$@"; echo "exit $?"; }; first() { ${runs[first]} "$@"; }`;
  const env = { ...process.env, RSERPOOL_REGISTRAR: asap, SCRATCH: '/of/the/client', ONLY_HERE: 'secret' };
  const cwd = mkdtempSync(join(root, 'script-'));
  return new Promise((resolve) => {
    execFile('bash', ['-c', `${functions}\n${script}`], { cwd, env }, (_, stdout, stderr) =>
      resolve({ stdout, stderr }),
    );
  });
}

const surroundings = String.raw`
  mkdir in; echo x >in/file; ln -s file in/link; touch -d 2001-01-01 in/file
  run --basefile in --return out 'echo "$SCRATCH,$ONLY_HERE,$TMPDIR,$PARALLEL_JOBSLOT" {}; find in -type l -o -mtime +9
    mkdir out; echo y >out/file; ln -s file out/link; touch -d 2001-01-01 out/file; (sleep 5; echo late) &' ::: a
  find out -type l -o -mtime +9; cat out/link
  run --joblog log --time 200ms 'trap "echo warned" TERM; sleep 9 & wait; : {}' ::: 1; cut -f 7,8 log`;

describe.skipIf(isSkipped)('with --compatibility 0.1, results are those of 0.1', () => {
  test.each(
    Object.entries({
      placeholders: String.raw`run --dry-run --tag --colsep , '{} {%} {#.} {0} {3} {-1/.} "{1}"' ::: "it's,a/b.c" '$x y, z'`,
      'sources in their order': `printf '1\n2\n' >f; run --dry-run -a f echo ::: a b c :::+ x y; run echo ::: a :::`,
      tables: String.raw`printf '\xef\xbb\xbfa,b\r\n"1", 2\r\n\r\n3\r\n\xe4,5,6' >t; run -k --colsep , --header : 'printf "%q\n" {a} {2}' :::: t`,
      'a header without columns': String.raw`printf '\xef\xbb\xbfa\tb\n1\t2\n' | run --dry-run --header : $'echo {a} {a\tb}'`,
      results: `run -j1 --results t.csv 'printf %s {}' ::: -O2 '=1;2'; cut -d, -f 9- t.csv
        run --results out --header : echo ::: z 1 ::: a 2; find out -type f | sort`,
      blocks: `seq 4000 | run -k --pipe --header : --block 10k 'wc -c'; seq 9 | run --dry-run --pipe --block 4 cat
        echo | run --pipe --tag cat`,
      halting: `run -j1 --halt soon,fail=1 exit ::: 0 7 8; run -j1 --halt soon,fail=10% 'echo {}; false' ::: 1 2 3 4 5`,
      logs: String.raw`for _ in 1 2; do run -j1 --joblog +log echo ::: $'a\nb' "'c'"; done; cut -f 9 ./+log`,
      'an ignored folder': `git init -q; echo build >.gitignore; mkdir build; echo x >build/a; run --env .git --env build cat ::: a`,
      surroundings,
    }),
  )('%s', async (_, script) => {
    const [before, now] = await Promise.all([shell(script, 'earlier'), shell(script, 'switched')]);
    expect(before.stdout).toMatch(/^exit [01]$/m);
    expect(now.stdout).toBe(before.stdout);
  });

  test('while clients and machines are replaced one by one', async () => {
    const ways = ['earlier', 'switched, on a machine of 0.1', 'earlier, on a switched machine'] as const;
    const [before, ...mixed] = await Promise.all(ways.map((way) => shell(surroundings, way)));
    expect(before?.stdout).toContain(`/of/the/machine,,${machineTmp}, a`);
    for (const { stdout } of mixed) expect(stdout).toBe(before?.stdout);
  });
});

describe.skipIf(isSkipped)('a sweep that was interrupted', () => {
  /** The second job fails until there is a file, which stops the sweep. */
  const sweep = (table: string, options: string, input = ':::: t') => String.raw`
    printf '${table}' >t
    line=(-j1 --joblog log --results r.csv --halt now,fail=1 --colsep , --header : ${options}
      "test {n} != 2 -o -e $PWD/go && printf '[%s]' {v} "'$SCRATCH' ${input})
    first "${'$'}{line[@]}" <t 2>/dev/null; touch go; run "${'$'}{line[@]}" <t; grep -o '[^,]*,[^,]*,$' r.csv`;

  test.each([
    ['a quoted cell and an uneven row ahead', sweep('n,v\n1,a\n2,b\n3,"c"\n4\n', '--time 1h')],
    ['the same from a pipe', sweep('n,v\n1,a\n2,b\n3,"c"\n4\n', '', '')],
    ['spaces in a cell that is done', sweep('n,v\n1, a\n2,b\n3, c\n', '--time 1h')],
    ['a cell that looks like a formula', sweep('n,v\n1,-O1\n2,-O2\n', '--time 1h')],
    ['nothing but a variable', sweep('n,v\n1,a\n2,b\n', '')],
  ])('under 0.1 ends with its meaning, without the switch: %s', async (_, script) => {
    const [before, now] = await Promise.all([shell(script, 'earlier'), shell(script, 'today', 'earlier')]);
    expect(before.stdout).toMatch(/^exit 0$[^]*\[\/of\/the\/machine\]/m);
    expect(now.stdout).toBe(before.stdout);
    expect(now.stderr).toContain('log is continued with the meaning of release 0.1');
  });

  test("under today's release ends with today's meaning", async () => {
    const { stdout, stderr } = await shell(sweep('n,v\n1, a\n2,b\n3, c\n', ''), 'today');
    expect(stdout).toContain('c,[c][/of/the/client]');
    expect(stderr).toBe('rserpool: 1 job is skipped, because log has it as done\n');
  });
});
