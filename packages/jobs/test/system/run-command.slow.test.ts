import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { serveScripting } from '@rserpool/jobs';
import { silent } from 'rserpool';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { receiveStatus } from '../../../operations/src/component-status/status-receiver.ts';
import { ExitCode } from '../../../cli/src/exit-code.ts';
import { progressText } from '../../../cli/src/output/run-progress.ts';
import { CliProcess, endAll, runCli, startRegistrar } from '@rserpool/testkit/cli-process';
import { runHere } from '../../../cli/test/run-here.ts';

const folder = mkdtempSync(join(tmpdir(), 'rserpool-cli-run-'));
afterAll(() => rmSync(folder, { recursive: true }));
afterAll(endAll);

function statusOf(pid: string): string {
  try {
    return readFileSync(`/proc/${pid}/status`, 'utf8');
  } catch {
    return '';
  }
}

test('run takes command lines of GNU parallel', async () => {
  const { asap } = await startRegistrar();
  const element = await serveScripting({ registrars: [asap] });
  onTestFinished(() => element.abort());
  const run = (...args: string[]) => runHere(['run', '--registrar', asap, ...args]);

  const table = join(folder, 'table.csv');
  writeFileSync(table, 'beta,n\n0.1,2\n0.2,3\n');
  const columns = ['-k', '--tag', '--colsep', ',', '--header', ':', 'echo {n} {beta}{3}', '::::', table];
  expect(await run(...columns, ':::', 'x', 'y')).toEqual({
    code: ExitCode.ok,
    stdout: '0.1 2 y\t2 0.1y\n0.2 3 y\t3 0.2y',
    stderr: '',
  });

  const log = join(folder, 'log');
  const failing = ['--joblog', log, '-j1', 'test -e {} && echo {}', ':::', folder, '/missing', '/absent'];
  expect(await run(...failing)).toMatchObject({ code: 2, stdout: folder });
  expect(await run(...failing)).toMatchObject({ code: 2, stdout: '' });

  const prepared = ['--env', folder, '--setup', 'wc -l <table.csv >lines', 'cat lines; ls; : {}', ':::', '1'];
  expect(await run(...prepared)).toMatchObject({ code: 0, stdout: '3\nlines\nlog\ntable.csv' });

  const printed = await run('--results', join(folder, 'out'), '--json', 'echo {}; exit {}', ':::', '0', '3');
  expect(printed.code).toBe(1);
  const events = printed.stdout.split('\n').map((line) => JSON.parse(line) as Record<string, unknown>);
  const failed = {
    event: 'done',
    job: 2,
    host: hostname(),
    outcome: 'failed',
    fault: 'program',
    exitCode: 3,
  };
  expect(events).toContainEqual(expect.objectContaining(failed));
  expect(events.at(-1)).toEqual({ event: 'summary', total: 2, succeeded: 1, failed: 1, repeated: 0 });
  expect(readFileSync(join(folder, 'out/1/3/stdout'), 'utf8')).toBe('3\n');
  const results = join(folder, 'results.csv');
  const continued = [
    '--joblog',
    `${results}.log`,
    '--results',
    results,
    'test -e {}',
    ':::',
    '/missing',
    '/',
  ];
  for (let round = 0; round < 2; round++)
    expect(await run(...continued)).toMatchObject({ code: 1, stdout: '' });
  const lines = readFileSync(results, 'utf8').split('\n');
  expect(lines.map((line) => line.split(',')[0]).sort()).toEqual(['', '1', '1', '2', 'Seq']);

  const same = await runHere(['run', '--dry-run', '-a', table, 'echo']);
  expect(same.stdout).toBe("echo 'beta,n'\necho '0.1,2'\necho '0.2,3'");

  const piped = ['run', '--registrar', asap, '-k', 'echo', '-n', '{},'];
  expect(await runCli(piped, 'one two\nthree\n')).toMatchObject({ code: 0, stdout: 'one two,three,' });
});

test('a job can have more files than a process can open', async () => {
  const { asap } = await startRegistrar();
  const element = await serveScripting({ registrars: [asap] });
  onTestFinished(() => element.abort());
  mkdirSync(join(folder, 'many'));
  for (let file = 0; file < 120; file++)
    writeFileSync(join(folder, 'many', `${file}`), `${file}`.padEnd(40_000));
  const client = new CliProcess(
    ['run', '--registrar', asap, '--basefile', 'many', 'ls {} | wc -l', ':::', 'many'],
    { within: ['env', '-C', folder, 'sh', '-c', 'ulimit -n 100; exec "$@"', 'sh'] },
  );
  expect(await client.end()).toEqual({ code: 0, stdout: '120', stderr: '' });
});

test('--pipe gives each job a block of standard input, and --on-all runs once on every machine', async () => {
  const { asap } = await startRegistrar();
  const elements = await Promise.all([1, 2].map(() => serveScripting({ registrars: [asap], jobs: 2 })));
  onTestFinished(() => elements.forEach((element) => void element.abort()));
  const run = ['run', '--registrar', asap];

  const lines = Array.from({ length: 30_000 }, (_, index) => `${index}\n`).join('');
  const counted = await runCli([...run, '--pipe', '--block', '10K', '-k', 'cat; ls -A'], lines);
  expect(counted).toEqual({ code: 0, stdout: lines.trimEnd(), stderr: '' });
  expect(await runCli([...run, '--pipe', 'wc'])).toMatchObject({ code: 0, stdout: '' });

  const busy = new CliProcess([...run, '-j1', 'sleep 1; echo', ':::', '1']); // takes a place, but not the last one
  const everywhere = await runHere([...run, '--on-all', '--tag', 'echo {#}']);
  expect(everywhere.stdout.split('\n').sort()).toEqual([1, 2].map((seq) => `${hostname()}\t${seq}`));
  expect(await busy.end()).toMatchObject({ code: 0 });
  expect(await runHere([...run, '--on-all', 'exit 3'])).toMatchObject({ code: 2 });
  for (const wrong of [
    ['--pipe', 'wc', ':::', 'a'],
    ['--on-all', '--return', 'x', 'ls'],
  ])
    expect(await runHere([...run, ...wrong])).toMatchObject({ code: ExitCode.usage });
});

test('a run reports how far it is, for the live page', async () => {
  const { asap } = await startRegistrar();
  const element = await serveScripting({ registrars: [asap] });
  onTestFinished(() => element.abort());
  const reports: string[] = [];
  const receiver = await receiveStatus({ host: '127.0.0.1', port: 0 }, silent, ({ status, associations }) =>
    reports.push(`${status}; ${associations.map(({ receiver }) => receiver.object).join(' ')}`),
  );
  onTestFinished(() => receiver.close());
  const seen = join(folder, 'seen');
  const report = ['--status-server', receiver.address, '--status-interval', '100ms'];
  const running = runHere([
    'run',
    '--registrar',
    asap,
    ...report,
    'until test -e {}; do sleep 0.1; done',
    ':::',
    seen,
  ]);
  const expected = `0/1 done, 1 running on 1 machine; ${element.id}`;
  await expect.poll(() => reports, { timeout: 30_000 }).toContain(expected);
  writeFileSync(seen, '');
  expect(await running).toMatchObject({ code: 0 });
});

test('when an element is killed, nothing is left of its jobs', async () => {
  const { asap } = await startRegistrar();
  const element = new CliProcess(['serve', 'scripting', '--registrar', asap, '--json']);
  await element.event('ready');
  const started = join(folder, 'started');
  const command = `setsid sh -c 'echo $$ >>{}; exec sleep 600' & sleep 600 & echo $! $$ $PWD >>{}; wait`;
  const client = new CliProcess(['run', '--registrar', asap, command, ':::', started]);
  const words = () => (existsSync(started) ? readFileSync(started, 'utf8').trim().split(/\s+/) : []);
  while (words().length < 4) await sleep(20);
  element.kill('SIGKILL');
  // A process is gone, or waits only for its new parent to take notice of that.
  const isLeft = (word: string) =>
    word.startsWith('/') ? existsSync(word) : /State:\s+[^Z]/.test(statusOf(word));
  while (words().some(isLeft)) await sleep(20);
  client.kill('SIGTERM');
  expect(await client.end()).toMatchObject({ code: ExitCode.terminated });
});

test('run says what is wrong before it runs anything', async () => {
  expect(await runHere(['run', '--dry-run', 'gzip', '-9', '--', ':::', '-a', 'b c'])).toMatchObject({
    stdout: "gzip -9 -- -a\ngzip -9 -- 'b c'",
  });
  for (const [expected, ...args] of [
    ['below the working directory', '--transferfile', '{}', 'cat', ':::', '/etc/passwd'],
    ['below the working directory', '--transferfile', '{}', 'cat', ':::', 'a/../../b'],
    ['below the working directory', '--return', '{}.gz', 'gzip', ':::', '../a'],
    ['expected a size', '--memory', 'much', 'true', ':::', '1'],
    ['no such file', 'true', '::::', '/missing'],
  ] as const) {
    const { code, stderr } = await runHere(['run', ...args]);
    expect(stderr).toContain(expected);
    expect(code).toBe(ExitCode.usage);
  }
});

test('progress counts what an earlier run has done, but takes the time left from this one', () => {
  const state = {
    total: 100,
    succeeded: 19,
    failed: 1,
    running: 4,
    repeated: 2,
    machines: 3,
    mayGrow: false,
  };
  expect(progressText(state, 50, 10_000)).toBe(
    '69/150 done, 4 running on 3 machines, 1 failed, 2 repeated, 40 s left',
  );
});

test('a run without a registrar suggests -S, and still waits for one', async () => {
  const client = new CliProcess(['run', 'echo', ':::', 'a']);
  await client.line("Put '-S :' before the command", 'stderr');
  const registrar = new CliProcess(['registrar']);
  onTestFinished(() => registrar.kill('SIGKILL'));
  await registrar.line('ready');
  const element = await serveScripting({ registrars: ['127.0.0.1'] });
  onTestFinished(() => element.abort());
  expect(await client.end()).toMatchObject({ code: ExitCode.ok, stdout: 'a' });
});
