// What a job costs beside the program that it runs: `rserpool run` and GNU parallel run `true` many times on this machine, in turn.
// The way `pool` compares a registrar and an element with local jobs. In the way `ssh`, both use `-S` and one connection to a real sshd.
//   npm run build && node bench/run/run.ts [--short] [--only pool|ssh] [--jobs 10000] [--ssh-jobs 500] [--rounds 3]
// One line of JSON for each round, with the processor time of a job in all processes, the job's own included, and the time that all took.
// `ratio` is GNU parallel's processor time by ours, and `timeRatio` the same for the time that has passed.
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { missingSshd, Sshd } from '@rserpool/testkit/sshd';
import { Subprocess } from '@rserpool/runtime/subprocess';
import { cpuMsOf, median } from '../measures.ts';

const { values } = parseArgs({
  options: {
    short: { type: 'boolean' },
    jobs: { type: 'string', default: '10000' },
    'ssh-jobs': { type: 'string', default: '500' },
    only: { type: 'string' },
    rounds: { type: 'string', default: '3' },
  },
});
const rounds = values.short === true ? 1 : Number(values.rounds);

const launcher = new URL('../../packages/cli/bin/rserpool.js', import.meta.url).pathname;
const servers: Subprocess[] = [];

/** @returns what it says when it is ready */
async function serve(...args: string[]): Promise<Record<string, unknown>> {
  const server = new Subprocess([process.execPath, launcher, ...args, '--json', '--log-level', 'warn'], {
    stderr: 'inherit',
  });
  servers.push(server);
  const ready = await server.stdout.take((line) => line.includes('"event":"ready"'));
  return JSON.parse(ready) as Record<string, unknown>;
}

interface Cost {
  readonly cpuMs: number;
  readonly elapsedMs: number;
}

/** Runs a command that reads the values of its jobs. */
async function runJobs(jobs: number, ...command: string[]): Promise<void> {
  const run = new Subprocess(command, { stdout: 'inherit', stderr: 'inherit' });
  void run.write(Array.from({ length: jobs }, (_, index) => `${index}\n`).join(''));
  run.endInput();
  const { code } = await run.ended;
  if (code !== 0) throw new Error(`${command.join(' ')} ended with ${String(code)}`);
}

/** @param sshd its logins count too, once they have ended */
async function costOf(work: () => Promise<void>, sshd?: Sshd): Promise<Cost> {
  const pids = [process.pid, ...(sshd === undefined ? servers : [sshd]).map(({ pid }) => pid)];
  const cpuSoFarMs = (): number => pids.reduce((sum, pid) => sum + cpuMsOf(pid, true), 0);
  const [cpuBeforeMs, startedAtMs] = [cpuSoFarMs(), performance.now()];
  await work();
  const elapsedMs = performance.now() - startedAtMs;
  while (sshd !== undefined && readFileSync(`/proc/${sshd.pid}/task/${sshd.pid}/children`).length > 0)
    await sleep(10);
  return { cpuMs: cpuSoFarMs() - cpuBeforeMs, elapsedMs };
}

async function compare(
  way: string,
  jobs: number,
  ...sides: [() => Promise<Cost>, () => Promise<Cost>]
): Promise<void> {
  const ratios: number[] = [];
  for (let round = 0; round < rounds; round++) {
    const [ours, theirs] = [await sides[0](), await sides[1]()];
    const ratio = theirs.cpuMs / ours.cpuMs;
    ratios.push(ratio);
    const timeRatio = theirs.elapsedMs / ours.elapsedMs;
    const figures = { cpuMs: ours.cpuMs / jobs, parallelCpuMs: theirs.cpuMs / jobs, ratio, timeRatio };
    const rounded = Object.entries(figures).map(([name, value]) => [name, Number(value.toPrecision(3))]);
    console.log(JSON.stringify({ bench: 'run', way, jobs, ...Object.fromEntries(rounded) }));
  }
  console.log(
    JSON.stringify({ bench: 'run', way, summary: 'median', ratio: Number(median(ratios).toPrecision(3)) }),
  );
}

const ours = [process.execPath, launcher, 'run'];
const theirs = ['parallel', '--will-cite'];

async function inPool(jobs: number): Promise<void> {
  try {
    const { asap } = await serve(
      'registrar',
      '--transport',
      'sctp-udp',
      '--asap',
      '127.0.0.1:0',
      '--enrp',
      '127.0.0.1:0',
    );
    await serve('serve', 'scripting', '--registrar', String(asap));
    await compare(
      'pool',
      jobs,
      () => costOf(() => runJobs(jobs, ...ours, '--registrar', String(asap), 'true')),
      () => costOf(() => runJobs(jobs, ...theirs, 'true')),
    );
  } finally {
    for (const server of servers) server.kill('SIGKILL'); // without a registrar, an element takes long to leave
  }
}

/** The time of each side includes one login, and ours the start of the worker. */
async function throughSsh(jobs: number): Promise<void> {
  // PR_SET_CHILD_SUBREAPER: the parents of our jobs outlive their worker, and their time would otherwise be counted for init.
  const reaper = 'require "syscall.ph"; syscall(SYS_prctl(), 36, 1) == 0 or die $!; exec @ARGV';
  const sshd = await Sshd.start({ within: ['perl', '-e', reaper] });
  const cpus = availableParallelism();
  const socket = `${sshd.home}/shared`;
  const ssh = ['ssh', '-F', sshd.configFile, '-S', socket];
  const withSharedConnection = async (): Promise<void> => {
    const master = new Subprocess([...ssh, '-MN', sshd.name]);
    while (!existsSync(socket) && master.isRunning) await sleep(5);
    await runJobs(jobs, ...theirs, '-S', `${cpus}/${ssh.join(' ')} ${sshd.name}`, 'true');
    await master.stop('SIGTERM');
  };
  try {
    await compare(
      'ssh',
      jobs,
      () => costOf(() => runJobs(jobs, ...ours, '-S', `${cpus}/${sshd.login}`, 'true'), sshd),
      () => costOf(withSharedConnection, sshd),
    );
  } finally {
    await sshd.stop();
  }
}

const skip = (why: string): void => console.log(JSON.stringify({ bench: 'run', skipped: why }));
const isShort = values.short === true;
if (spawnSync('parallel', ['--version']).status === 0) {
  if (values.only !== 'ssh') await inPool(isShort ? 200 : Number(values.jobs));
  if (values.only !== 'pool') {
    const missing = missingSshd();
    if (missing === undefined) await throughSsh(isShort ? 20 : Number(values['ssh-jobs']));
    else skip(missing);
  }
} else skip('needs GNU parallel');
