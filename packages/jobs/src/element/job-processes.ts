import { randomBytes } from 'node:crypto';
import { tmpdir } from 'node:os';
import type { Readable } from 'node:stream';
import { finished } from 'node:stream/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { ConversationEnd } from '../conversation.ts';
import type { JobEnd, JobRequest } from '../conversation.ts';
import { machineVariables } from '../engine/job-variables.ts';
import { atExit, sleepSync } from './at-exit.ts';
import { removeFolderSync, withRoom } from './disk-space.ts';
import { graceMs, startKeeper } from './keeper.ts';
import { newLauncher } from './launcher.ts';
import { activityOfGroup, filesWrittenByGroup } from './process-group.ts';
import {
  environmentOf,
  filesWrittenBy,
  hasProcessTable,
  kill,
  processIds,
  stateOf,
  usesMoreThan,
} from './process-table.ts';
import type { Activity } from './process-table.ts';
import { ShutdownWatch } from './shutdown-watch.ts';
import { StartCheck } from './start-check.ts';

const defaultLimits = {
  /** Of one job. With more it is killed, because a program that starts itself again and again would take the whole machine. */
  processes: 1_000,
  /** Background processes that do next to nothing for this time, after the job's shell has ended, are taken for servers and stopped. */
  idleMs: 10_000,
};
/** Time between two looks at the processes of jobs. */
const watchIntervalMs = 250;
/** Every process of a job has this in its environment, also those that have left its process group. */
const marker = 'RSERPOOL_JOB';

interface RunningJob {
  readonly mark: string;
  readonly memoryBytes: number;
  /** Not a timer, because those end at 24.8 days. */
  readonly endAtMs: number;
  group?: number;
  /** Set once it has got SIGTERM. */
  killAtMs?: number;
  exceeded?: JobEnd['exceeded'];
}

export interface ProcessEnd extends Pick<JobEnd, 'exitCode' | 'signal' | 'runtimeMs' | 'exceeded'> {
  /** Files that idle background processes had open for writing when they were stopped. */
  readonly unfinished?: readonly string[] | 'unknown' | undefined;
}

type ProcessRequest = Pick<
  JobRequest,
  'command' | 'variables' | 'replacesVariables' | 'timeMs' | 'memoryBytes'
>;

interface Surroundings {
  readonly folder: string;
  readonly signal: AbortSignal;
  /** Path of a file. */
  readonly stdin?: string | undefined;
  /** Reads the job's output, as fast as it likes. */
  readonly onOutput: (kind: 'stdout' | 'stderr', output: Readable) => Promise<void>;
  readonly tell?: (text: string) => void;
}

/** The processes of an element's jobs. Nothing is left of them when a job ends, or when the element dies. */
export class JobProcesses {
  readonly shutdown = new ShutdownWatch();
  readonly #folder: string;
  readonly #limits: typeof defaultLimits;
  readonly #mark = `${marker}=${randomBytes(12).toString('hex')}`;
  readonly #jobs = new Map<string, RunningJob>();
  readonly #launch: ReturnType<typeof newLauncher>;
  readonly #startCheck: StartCheck;
  readonly #ofMachine = { TMPDIR: tmpdir(), ...machineVariables(process.env) }; // GNU parallel always sets it
  readonly #keeper: ReturnType<typeof startKeeper>;
  /** The mark of each process that was seen. For others, how often none was found: during `exec` the environment is empty. */
  #seen = new Map<number, string | number>();
  #count = 0;
  #timer: NodeJS.Timeout | undefined;

  /** @param folder removed when this process exits */
  constructor(folder: string, limits: Partial<typeof defaultLimits> = {}) {
    this.#folder = folder;
    this.#launch = newLauncher(folder);
    this.#startCheck = new StartCheck(folder);
    this.#limits = { ...defaultLimits, ...limits };
    this.#keeper = startKeeper(this.#mark, folder, () => this.shutdown.keeperKilled());
    atExit(() => this.#cleanUp());
  }

  /**
   * Runs a command in a shell.
   * @throws ConversationEnd if the machine's shutdown has interrupted it; another Error if the element's disk was full meanwhile
   */
  run(request: ProcessRequest, surroundings: Surroundings): Promise<ProcessEnd> {
    const { folder, signal } = surroundings;
    return withRoom(this.#folder, () =>
      this.#startCheck.run({
        run: (reportPath) => this.#run(request, surroundings, reportPath),
        probe: (command, reportPath) =>
          this.#run({ ...request, command }, { folder, signal, onOutput: discardOutput }, reportPath),
        hasOwnStartUp: 'BASH_ENV' in request.variables,
        tell: (text) => surroundings.tell?.(text),
      }),
    );
  }

  async #run(
    request: ProcessRequest,
    { folder, signal, stdin = '/dev/null', onOutput, tell = () => undefined }: Surroundings,
    reportPath: string,
  ): Promise<ProcessEnd> {
    const { command, timeMs = Infinity, memoryBytes = Infinity } = request;
    const mark = `${this.#mark}.${++this.#count}`;
    const inherits = request.replacesVariables !== true;
    const variables = {
      ...(!inherits && this.#ofMachine),
      ...request.variables,
      PWD: folder,
      [marker]: mark.slice(marker.length + 1),
    };
    if ([command, folder, ...Object.entries(variables).flat()].some((text) => text.includes('\0')))
      throw new Error('no command or variable can contain a NUL byte');
    const startedAtMs = performance.now();
    const job: RunningJob = { mark, memoryBytes, endAtMs: startedAtMs + timeMs };
    const stop = (): void => this.#stop(job);
    this.#jobs.set(mark, job);
    this.#timer ??= setInterval(() => this.#watch(), watchIntervalMs);
    try {
      const { pid, stdout, stderr, exit } = await this.#launch({
        command,
        folder,
        stdin,
        variables,
        inherits,
        reportPath,
      });
      job.group = pid;
      this.#seen.set(pid, mark);
      signal.addEventListener('abort', stop);
      if (signal.aborted) stop();
      const output = Promise.all([onOutput('stdout', stdout), onOutput('stderr', stderr)]);
      output.catch(() => undefined); // it may fail before the job ends
      const end = await exit;
      const wasStopped = job.killAtMs !== undefined;
      const traffic = (): boolean => stdout.readableLength + stderr.readableLength > 0;
      const unfinished = await this.#awaitBackground(job, end.exitCode + end.signal === 0, traffic, tell);
      this.#jobs.delete(mark); // a slow reader does not count against the limit of time
      await output;
      const runtimeMs = performance.now() - startedAtMs;
      if (!wasStopped && (await this.shutdown.hasInterrupted(end, startedAtMs, signal)))
        throw new ConversationEnd('the machine is shutting down');
      return { ...end, runtimeMs, exceeded: job.exceeded, unfinished };
    } catch (thrown) {
      if (this.#jobs.has(mark)) await this.#awaitBackground(job, false, () => false, tell); // its parent was killed
      throw thrown;
    } finally {
      this.#jobs.delete(mark); // from now on, the watch kills what is left
      signal.removeEventListener('abort', stop);
    }
  }

  /**
   * The shell does not wait for `>(sort > file)` or `gzip file &`, but their work belongs to the result.
   * @param hasOutput output waits to be sent, so that its writer may be blocked
   * @returns what processes were writing, if they had to be stopped
   */
  async #awaitBackground(
    job: RunningJob,
    hasSucceeded: boolean,
    hasOutput: () => boolean,
    tell: (text: string) => void,
  ): Promise<ProcessEnd['unfinished']> {
    const { idleMs } = this.#limits;
    const sinceMs = performance.now();
    let work = { atMs: sinceMs, ticks: 0 };
    let unfinished: ProcessEnd['unfinished'];
    let hasTold = false;
    for (let pauseMs = 1; ; pauseMs = Math.min(2 * pauseMs, watchIntervalMs)) {
      const pids = this.#processesOf(job);
      if (pids.length === 0) return unfinished;
      const nowMs = performance.now();
      const states = await activityOf(pids, nowMs - sinceMs);
      const ticks = states.reduce((sum, state) => sum + state.ticks, 0);
      const isActive = states.some((state) => state.isActive);
      // `ps` can miss the CPU time of short-lived children, so a process that it finds running counts as work.
      const hasWorked = Math.abs(ticks - work.ticks) >= 20 || (isActive && !hasProcessTable);
      if (hasWorked || hasOutput()) work = { atMs: nowMs, ticks };
      if (job.killAtMs !== undefined) {
        if (nowMs > job.killAtMs + graceMs) return unfinished; // it hangs in the kernel, or is not ours to kill
      } else if (!hasSucceeded) {
        if (nowMs > sinceMs + graceMs) this.#stop(job); // time enough for `2> >(tee log)` to pass the error on
      } else if (nowMs > work.atMs + idleMs && !isActive) {
        unfinished = await writtenFilesOf(pids);
        tell(
          `left processes in the background, which were stopped after ${idleMs / 1_000} idle seconds; end the command with 'wait' if they matter`,
        );
        this.#stop(job);
      } else if (!hasTold && nowMs > sinceMs + 2 * idleMs) {
        tell('waits for its processes in the background');
        hasTold = true;
      }
      await sleep(pauseMs);
    }
  }

  /** Without a process table, the group stands for all. */
  #processesOf({ mark, group }: RunningJob): readonly number[] {
    if (!hasProcessTable) return group !== undefined && kill(-group, 0) ? [group] : [];
    return (this.#scan().get(mark) ?? []).filter((pid) => stateOf(pid).isAlive);
  }

  #stop(job: RunningJob): void {
    if (job.killAtMs !== undefined) return;
    job.killAtMs = performance.now() + graceMs;
    signalJob(job, this.#processesOf(job), 'SIGTERM');
    this.#tellKeeper();
  }

  /** Does the keeper's work before the exit, because Slurm and container runtimes kill the keeper together with this process. */
  #cleanUp(): void {
    for (const job of this.#jobs.values()) this.#stop(job);
    for (const job of this.#jobs.values()) {
      while (performance.now() < (job.killAtMs ?? 0) && this.#processesOf(job).length > 0) sleepSync(20);
      signalJob(job, this.#processesOf(job), 'SIGKILL');
    }
    removeFolderSync(this.#folder);
  }

  #tellKeeper(): void {
    const jobs = [...this.#jobs.values()];
    const groupsOf = (some: readonly RunningJob[]): string => some.map(({ group }) => group).join(' ');
    this.#keeper(groupsOf(jobs), groupsOf(jobs.filter(({ killAtMs }) => killAtMs === undefined)));
  }

  /** Kills processes whose job is over, and jobs that exceed their limits. */
  #watch(): void {
    const found = this.#scan();
    for (const [mark, pids] of found) if (!this.#jobs.has(mark)) for (const pid of pids) kill(pid, 'SIGKILL');
    const nowMs = performance.now();
    for (const job of this.#jobs.values()) {
      const pids = found.get(job.mark) ?? [];
      const isTooMany = pids.length > this.#limits.processes;
      if (isTooMany || (job.memoryBytes < Infinity && usesMoreThan(pids, job.memoryBytes))) {
        job.exceeded ??= isTooMany ? 'processes' : 'memory';
        job.killAtMs = nowMs; // it would go on growing
      } else if (nowMs >= job.endAtMs) {
        job.exceeded ??= 'time';
        this.#stop(job);
      }
      if (nowMs >= (job.killAtMs ?? Infinity)) signalJob(job, pids, 'SIGKILL');
    }
    this.#tellKeeper();
    if (this.#jobs.size > 0 || [...found.values()].flat().some((pid) => stateOf(pid).isAlive)) return;
    clearInterval(this.#timer);
    this.#timer = undefined;
    this.#seen.clear(); // their numbers will be used again
  }

  /** @returns processes by the mark of their job */
  #scan(): ReadonlyMap<string, readonly number[]> {
    const found = new Map<string, number[]>();
    const before = this.#seen;
    this.#seen = new Map();
    for (const pid of processIds()) {
      let mark = before.get(pid) ?? 0;
      if (typeof mark === 'number' && mark < 3) mark = this.#markOf(pid) ?? mark + 1;
      this.#seen.set(pid, mark);
      if (typeof mark === 'string') found.set(mark, [...(found.get(mark) ?? []), pid]);
    }
    return found;
  }

  #markOf(pid: number): string | undefined {
    const { group } = stateOf(pid);
    for (const job of this.#jobs.values()) if (job.group === group) return job.mark;
    return environmentOf(pid).find((variable) => variable.startsWith(`${this.#mark}.`));
  }
}

const discardOutput: Surroundings['onOutput'] = (_, output) => finished(output.resume(), { writable: false });

/** @param pids without a process table, only the group */
async function activityOf(pids: readonly number[], waitedMs: number): Promise<readonly Activity[]> {
  if (hasProcessTable) return pids.map(stateOf);
  const [group = 0] = pids;
  if (waitedMs < watchIntervalMs) return []; // `ps` costs more than a short job
  return (await activityOfGroup(group)) ?? [];
}

/** @param pids without a process table, only the group */
async function writtenFilesOf(pids: readonly number[]): Promise<ProcessEnd['unfinished']> {
  if (hasProcessTable) return pids.flatMap(filesWrittenBy);
  const [group = 0] = pids;
  return filesWrittenByGroup(group);
}

/** Each process gets the signal once. */
function signalJob({ group }: RunningJob, pids: readonly number[], signal: NodeJS.Signals): void {
  if (group !== undefined) kill(-group, signal);
  if (hasProcessTable) for (const pid of pids) if (stateOf(pid).group !== group) kill(pid, signal);
}
