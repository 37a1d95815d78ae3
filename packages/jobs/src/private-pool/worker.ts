// The program that a run starts on each machine of its private pool. It is bundled into one file, which needs only Node.
import { constants, hostname } from 'node:os';
import { resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { plainCookies } from '@rserpool/pool-engine';
import { NodeHost, ServedSession, silent } from '@rserpool/pool';
import { messageOf } from '@rserpool/runtime';
import { poolHandle } from '@rserpool/wire';
import { JobSession } from '../element/job-session.ts';
import { graceMs } from '../element/keeper.ts';
import { fromHome, holdsPrograms, usableTmpdir } from '../element/scratch-space.ts';
import { scriptingPool } from '../element/serve-scripting.ts';
import { usableCpus } from '../element/usable-cpus.ts';
import { newWorkshop, scratchCheck } from '../element/workshop.ts';
import { callBack, takeInvitation } from './call-back.ts';
import { Link } from './link.ts';

/** Time between two looks at the scratch space, and at whether there is work. */
const lookIntervalMs = 1_000;

interface Terms {
  readonly cpus: number;
  /** After SIGTERM, jobs get this time to end. */
  readonly leaveLimitMs: number;
  /** The worker leaves after this time without a session. */
  readonly idleLimitMs: number;
}

/** Sessions whose jobs are not over. */
const working = new Set<Promise<unknown>>();

/** The end of the link ends the jobs, and then the worker, which removes their files as it exits. */
function work(link: Link, terms: Terms): void {
  link.on('end', (problem) => {
    const over = Promise.race([Promise.all(working), sleep(graceMs + lookIntervalMs)]);
    void over.then(() => leave(problem && `the connection to the run has ended: ${problem}`));
  });
  link.on('note', (note) => {
    if (note.type === 'start') serve(link, note.name, note.slots, tmpdirFor(link, note.tmpdir), terms);
  });
  link.tell({ type: 'hello', host: hostname(), cpus: terms.cpus });
}

/** @param wish that of `--tmpdir`, which jobs then have as their machine's TMPDIR */
function tmpdirFor(link: Link, wish: string | undefined): string {
  if (wish && holdsPrograms(fromHome(wish))) return (process.env['TMPDIR'] = resolve(fromHome(wish)));
  const other = usableTmpdir();
  if (wish)
    link.tell({ type: 'notice', text: `cannot write or execute files in ${wish}, and uses ${other}` });
  return other;
}

function serve(link: Link, host: string, jobs: number, tmpdir: string, terms: Terms): void {
  const { leaveLimitMs, idleLimitMs } = terms;
  const workshop = newWorkshop({ jobs, host, tmpdir, rule: 'everybody', log: silent });
  const options = { host: new NodeHost(silent), poolHandle: poolHandle(scriptingPool), seal: plainCookies };
  const sessions = new Set<ServedSession>();
  let [idleMs, isLeaving] = [0, false];
  link.accept = (association) => {
    const session = new ServedSession(association, options);
    idleMs = 0;
    sessions.add(session);
    session.hooks.onEnd = () => sessions.delete(session);
    queueMicrotask(() => {
      if (isLeaving) return session.reject();
      const jobs = new JobSession(session, workshop).run().catch(() => session.abort());
      working.add(jobs);
      void jobs.then(() => working.delete(jobs));
    });
    return session.handler;
  };
  const hasScratch = scratchCheck(workshop.scratch, (text) => {
    if (!isLeaving) link.tell({ type: 'obstacle', text: text && `has no scratch space: ${text}` });
  });
  hasScratch();
  setInterval(() => {
    hasScratch();
    idleMs = sessions.size > 0 ? 0 : idleMs + lookIntervalMs;
    if (idleMs > (isLeaving ? 0 : idleLimitMs)) leave();
  }, lookIntervalMs);
  process.on('SIGTERM', () => {
    isLeaving = true;
    workshop.runner.processes.shutdown.leave();
    link.tell({ type: 'obstacle', text: 'is shutting down' });
    for (const session of sessions) session.emit('drain');
    setTimeout(() => sessions.forEach((session) => void session.close()), leaveLimitMs);
    setTimeout(() => leave(), leaveLimitMs + 2 * lookIntervalMs);
  });
  // By default, these end Node without the `exit` event, at which the files are removed.
  for (const signal of ['SIGHUP', 'SIGINT', 'SIGQUIT'] as const)
    process.on(signal, () => process.exit(128 + constants.signals[signal]));
}

function leave(problem?: string): never {
  if (problem !== undefined) console.error(`rserpool on ${hostname()}: ${problem}`);
  process.exit(problem === undefined ? 0 : 1);
}

const invitation = takeInvitation(process.env);
if (invitation === undefined)
  work(new Link(process.stdin, process.stdout), {
    cpus: usableCpus(),
    leaveLimitMs: 10_000,
    idleLimitMs: Infinity,
  });
else
  callBack(invitation).then(
    (socket) => {
      if (process.argv.includes('--probe')) leave(); // the batch script only asks whether the run can be reached
      work(new Link(socket, socket), { ...invitation, cpus: Number(process.env['SLURM_CPUS_ON_NODE']) || 1 });
    },
    (thrown: unknown) => leave(messageOf(thrown)),
  );
