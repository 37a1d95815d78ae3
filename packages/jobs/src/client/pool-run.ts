import { setMaxListeners } from 'node:events';
import { rm, writeFile } from 'node:fs/promises';
import { relative, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { ErrorCode, RSerPoolError } from '@rserpool/pool';
import type { PoolUser } from '@rserpool/pool';
import { firstSuspectLoss, otherServerTimeoutMs } from '@rserpool/pool-engine/internal';
import { messageOf } from '@rserpool/runtime';
import { JobQueue } from '../engine/job-queue.ts';
import type { Job, QueueOptions, Scene } from '../engine/job-queue.ts';
import { pipeBlocks } from '../engine/line-blocks.ts';
import type { BlockOptions } from '../engine/line-blocks.ts';
import { MachineHealth } from '../engine/machine-health.ts';
import type { Machine } from '../engine/machine-health.ts';
import { asLastAttempt, isLoss } from './attempt.ts';
import type { Attempt } from './attempt.ts';
import { defaultKeepMs } from './element-session.ts';
import type { ElementSession, SessionOptions, Turn } from './element-session.ts';
import { JobSender } from './job-sender.ts';
import type { AttemptOptions } from './job-sender.ts';
import { ResultNames } from './result-names.ts';
import { RunningAttempts } from './running-attempts.ts';
import type { Assignment, EndedAssignment } from './running-attempts.ts';
import { ScratchFolder } from './scratch-folder.ts';
import { SilenceWatch } from './silence-watch.ts';
import type { Contact } from './silence-watch.ts';
import { SlotSearch } from './slot-search.ts';
import { Wakeup } from './wakeup.ts';

/** A stream that becomes the standard input of many jobs. */
interface PipeOptions extends BlockOptions {
  readonly stream: AsyncIterable<Uint8Array>;
  /** @param stdin the file with the block of the job @returns undefined if the block needs no job */
  readonly newJob: (stdin: string) => Job | Promise<Job | undefined>;
}

export interface RunOptions extends AttemptOptions, QueueOptions, SessionOptions {
  /** Jobs at the same time. Default: as many as the pool has room for. */
  readonly maxJobs?: number | undefined;
  /** Jobs at the same time on a machine with this many slots; one is always allowed. */
  readonly jobsPerMachine?: ((slots: number) => number) | undefined;
  /** Least time between the starts of two jobs. */
  readonly delayMs?: number | undefined;
  readonly pipe?: PipeOptions | undefined;
  /** Further jobs, of which only `ahead` are read before their turn. `count` is the number of all jobs, if that is known. */
  readonly more?:
    | { readonly jobs: AsyncIterable<Job>; readonly ahead: number; readonly count: number | undefined }
    | undefined;
  /** Knows the results of earlier runs. */
  readonly names?: ResultNames | undefined;
  /** An element runs the job. */
  readonly onStart: (job: Job, host: string) => void;
  /** An attempt has given no result, and the job runs again. */
  readonly onRepeat: (job: Job, attempt: Attempt) => void;
  /** A job is over, and its files are at their places. The next one waits for the promise. */
  readonly onEnd: (job: Job, attempt: Attempt) => Promise<void>;
}

/** A job that is returned sooner has only met an element that was leaving. */
const cutShortAfterMs = 1_000;
/** Time between two looks for jobs that have only their spared machine left. */
const strandedIntervalMs = 250;

/** Runs jobs in a pool. */
export class PoolRun {
  readonly #options: RunOptions;
  readonly #health = new MachineHealth();
  readonly #queue: JobQueue;
  readonly #scratch: ScratchFolder;
  readonly #sender: JobSender;
  readonly #search: SlotSearch;
  readonly #watch: SilenceWatch;
  readonly #attempts: RunningAttempts;
  readonly #names: ResultNames;
  readonly #stop = new AbortController();
  /** The sessions that run jobs, by the number for `{%}`. One that is lost leaves its number to the next. */
  readonly #slots = new Map<number, ElementSession>();
  /** Of each job that has lost a machine, for its report if it finds no other. */
  readonly #lastLosses = new WeakMap<Job, EndedAssignment>();
  /** A job has begun, so that there is room for another one in the queue. */
  readonly #room = new Wakeup();
  /** Calls of `onEnd` that have not resolved. */
  #reporting = 0;
  #nextStartAtMs = 0;
  /** Why no further jobs could be read. Those before still run. */
  #inputError: unknown;
  #haltedBy: Attempt | undefined;
  #finish: (error?: unknown) => void = () => undefined;

  constructor(user: PoolUser, jobs: readonly Job[], options: RunOptions) {
    const { signal } = this.#stop;
    setMaxListeners(0, signal); // each session has some
    this.#options = options;
    this.#queue = new JobQueue(jobs, options, {
      usable: () => this.#health.usable(performance.now()).map(({ id }) => id),
      working: () => this.#health.working.map(({ id }) => id),
      nowMs: () => performance.now(),
      random: Math.random,
    });
    this.#queue.isOpen = options.pipe !== undefined || options.more !== undefined;
    this.#queue.expected = options.more?.count;
    this.#names = options.names ?? new ResultNames();
    this.#scratch = new ScratchFolder(options);
    this.#sender = new JobSender(options, this.#scratch);
    this.#search = new SlotSearch(user, { ...options, signal }, this.#health, {
      wants: (machine) => this.#wants(machine),
      holdsBack: () => this.#queue.suspects > 0 && this.#queue.suspects === this.#queue.waiting,
      isProbing: () => this.#watch.isProbing || this.#queue.suspects > 0,
      use: (session, machine, onTaken) => this.#use(session, machine, onTaken),
      tell: options.tell,
      fail: (thrown) => this.#finish(thrown),
    });
    this.#watch = new SilenceWatch(options.keepMs ?? defaultKeepMs, {
      members: () => {
        this.#search.resume(); // it keeps the list fresh while anything is probed
        return this.#search.lastMembers;
      },
      known: () => this.#search.known,
      greets: (elementId, withinMs) => this.#search.greets(elementId, withinMs),
      tell: options.tell,
    });
    this.#attempts = new RunningAttempts(this.#watch, {
      workdir: options.workdir,
      tell: options.tell,
      onContact: (assignment, contact) => this.#contactChanged(assignment, contact),
      discard: (attempt) => this.#discard(attempt),
    });
  }

  /** For progress. */
  get state(): JobQueue['counts'] & {
    readonly machines: number;
    readonly waiting: number;
    /** Further jobs may come from standard input. */
    readonly mayGrow: boolean;
  } {
    const { counts, waiting, isOpen, expected } = this.#queue;
    const total = Math.max(counts.total, expected ?? 0);
    return {
      ...counts,
      total,
      waiting: waiting + this.#attempts.silent, // they too could use another machine
      mayGrow: isOpen && expected === undefined,
      machines: new Set([...this.#slots.values()].map(({ host }) => host)).size,
    };
  }

  /** The attempt after which `halt` has stopped the run. */
  get haltedBy(): Attempt | undefined {
    return this.#haltedBy;
  }

  /**
   * Resolves when every job is over, whatever became of it.
   * @param onHalt prints what still waits for its turn, before that is removed
   * @throws RSerPoolError aborted; no-element if all elements refuse the jobs; an error of the disk, of the input or of `onEnd`
   */
  async run(onHalt?: () => Promise<void>): Promise<void> {
    const { signal, pipe, more } = this.#options;
    const abort = (): void =>
      this.#finish(new RSerPoolError(ErrorCode.aborted, 'the run was aborted', { cause: signal.reason }));
    signal.addEventListener('abort', abort);
    const strandedTimer = setInterval(() => this.#endStranded(), strandedIntervalMs).unref();
    try {
      await new Promise<void>((resolve, reject) => {
        this.#finish = (error) =>
          error === undefined
            ? resolve()
            : reject(error instanceof Error ? error : new Error(messageOf(error)));
        if (signal.aborted) abort();
        this.#finishIfDone();
        this.#search.run().catch(reject);
        // Only a few blocks are read ahead, so that the stream can be longer than the disk is large.
        if (pipe !== undefined) void this.#read(this.#blockJobs(pipe), 0);
        else if (more !== undefined) void this.#read(more.jobs, more.ahead);
      });
      this.#stop.abort();
      if (this.#queue.isHalted) await onHalt?.();
    } finally {
      signal.removeEventListener('abort', abort);
      clearInterval(strandedTimer);
      this.#stop.abort();
      this.#watch.stop();
      this.#room.wake();
      this.#scratch.remove();
    }
  }

  /** Ends the run with this error. */
  fail(error: Error): void {
    this.#finish(error);
  }

  async *#blockJobs(pipe: PipeOptions): AsyncGenerator<Job> {
    for await (const block of pipeBlocks(pipe.stream, pipe)) {
      const path = this.#scratch.newPath();
      await writeFile(path, block);
      const job = await pipe.newJob(relative(this.#options.directory, path));
      if (job === undefined) await rm(path);
      else yield job;
    }
  }

  async #read(jobs: AsyncIterable<Job>, ahead: number): Promise<void> {
    const queue = this.#queue;
    try {
      for await (const job of jobs) {
        queue.add(job);
        this.#search.resume();
        while (queue.waiting > ahead + queue.counts.running && !this.#stop.signal.aborted)
          await this.#room.wait();
        if (this.#stop.signal.aborted || queue.isHalted) return;
      }
    } catch (thrown) {
      this.#inputError = thrown;
    }
    queue.isOpen = false;
    this.#finishIfDone();
  }

  #wants(machine: Machine | undefined): boolean {
    const { maxJobs = Infinity, jobsPerMachine = () => Infinity } = this.#options;
    if (this.#slots.size >= maxJobs || this.#stop.signal.aborted) return false;
    if (machine === undefined) return this.#queue.waiting > 0 || this.#attempts.hasJobFor(undefined);
    const hasRoom =
      machine.sessions === 0 ||
      machine.sessions + 1 <= Math.min(jobsPerMachine(machine.slots), machine.jobsThatFit);
    const hasJob = this.#queue.hasJobFor(machine.id) || this.#attempts.hasJobFor(machine);
    return hasRoom && hasJob && !this.#health.isResting(machine, performance.now());
  }

  #contactChanged({ session, machine }: Assignment, contact: Contact): void {
    const text = `${session.host} cannot be reached`;
    machine.obstacle = contact === 'heard' ? undefined : { text, isRefusal: false };
    if (contact !== 'lost') return;
    this.#vacate(session);
    this.#search.hurry();
  }

  #vacate(session: ElementSession): void {
    for (const [slot, holder] of this.#slots) if (holder === session) this.#slots.delete(slot);
  }

  async #use(session: ElementSession, machine: Machine, onTaken: () => void): Promise<Turn | undefined> {
    if (!this.#wants(machine)) return undefined;
    let slot = 1;
    while (this.#slots.has(slot)) slot++;
    this.#slots.set(slot, session);
    machine.sessions++;
    try {
      return await this.#runJobs(session, machine, slot, onTaken);
    } finally {
      this.#vacate(session);
      machine.sessions--;
      this.#search.resume();
    }
  }

  /** Runs one job after the other at the same element. */
  async #runJobs(
    session: ElementSession,
    machine: Machine,
    slot: number,
    onFirstTaken: () => void,
  ): Promise<Turn | undefined> {
    for (let isFirst = true; !this.#health.isResting(machine, performance.now()); isFirst = false) {
      await this.#awaitDelay();
      const lost = this.#attempts.overtake(machine);
      if (lost !== undefined)
        await this.#ended({ ...lost, attempt: this.#sender.silentAttempt(lost.session, lost.startedAtMs) });
      const job = this.#queue.next(machine.id);
      if (job === undefined) break;
      this.#room.wake();
      const onTaken = (slots = machine.slots): void => {
        machine.slots = slots;
        if (isFirst) onFirstTaken();
        this.#options.onStart(job, session.host);
      };
      const ended = await this.#attempts.run({ job, session, machine }, () => {
        if (!isFirst) onTaken(); // an element says it only once
        return this.#sender.attempt({ ...job, ...this.#queue.limitsOf(job) }, session, slot, onTaken);
      });
      if (ended === undefined) break;
      await this.#ended(ended);
      if (ended.session !== session || this.#slots.get(slot) !== session) break;
      const { attempt } = ended;
      if (attempt.refusal !== undefined) return { refusal: attempt.refusal };
      if (attempt.end === undefined || session.isRsplib) break; // RSPLIB runs one job in a session
      const turn = await session.nextTurn();
      if (turn !== 'ready') return turn;
    }
    return undefined;
  }

  async #awaitDelay(): Promise<void> {
    while (performance.now() < this.#nextStartAtMs)
      await sleep(this.#nextStartAtMs - performance.now(), undefined, { signal: this.#stop.signal });
    this.#nextStartAtMs = performance.now() + (this.#options.delayMs ?? 0);
  }

  #endStranded(): void {
    for (const job of this.#queue.takeStranded()) {
      const last = this.#lastLosses.get(job);
      if (last === undefined) continue; // only a job with losses spares a machine
      const text = `has lost ${this.#queue.lossesOf(job)} machines, and is not tried on the last one, since no other has appeared within ${otherServerTimeoutMs / 1_000} s (gave-up)`;
      const empty = this.#sender.silentAttempt(last.session, last.attempt.startedAtMs);
      const ended = this.#attempts.takeEarlier(job) ?? {
        ...last,
        attempt: { ...empty, outcome: 'gave-up', text },
      };
      this.#ended(ended).catch((thrown: unknown) => this.#finish(thrown));
    }
  }

  async #ended(ended: EndedAssignment): Promise<void> {
    if (this.#stop.signal.aborted) return;
    const { job, attempt: received, machine } = ended;
    // It no longer counts as working, until it takes a job again.
    if (isLoss(received))
      machine.obstacle ??= { text: `${received.host} cannot be reached`, isRefusal: false };
    const scene = this.#sceneOf(received, machine);
    const problem =
      received.outcome === 'succeeded'
        ? await this.#scratch.accept(received.files, received.end?.layout, this.#names)
        : undefined;
    const attempt: Attempt =
      problem === undefined ? received : { ...received, outcome: 'failed', text: problem };
    const { timeMs } = this.#queue.limitsOf(job);
    const verdict = this.#queue.ended(job, attempt.outcome, scene);
    if (verdict === 'again') {
      this.#discard(attempt);
      const keepsLimits = attempt.outcome === 'exceeded-time' && this.#queue.limitsOf(job).timeMs === timeMs;
      this.#options.onRepeat(job, { ...attempt, keepsLimits });
      if (isLoss(attempt)) this.#noteLoss(ended);
      this.#search.resume();
    } else await this.#report(job, asLastAttempt(attempt));
    this.#finishIfDone();
  }

  #noteLoss(ended: EndedAssignment): void {
    const { job } = ended;
    this.#lastLosses.set(job, ended);
    if (this.#queue.lossesOf(job) === firstSuspectLoss)
      this.#options.tell(
        `job ${job.seq} has lost two machines, and may be what kills them. It pauses, and stays off one machine if any has outlived both`,
      );
  }

  async #report(job: Job, attempt: Attempt): Promise<void> {
    if (this.#queue.isHalted) this.#haltedBy ??= attempt;
    this.#reporting++;
    this.#attempts.forget(job);
    if (attempt.outcome !== 'succeeded') await this.#keepFailed(job, attempt);
    this.#scratch.discard(attempt.files);
    if (job.stdin !== undefined) await rm(resolve(this.#options.directory, job.stdin));
    await this.#options.onEnd(job, attempt);
    this.#reporting--;
  }

  #discard({ files, stdout, stderr }: Attempt): void {
    this.#scratch.discard(files);
    stdout.discard();
    stderr.discard();
  }

  async #keepFailed({ seq }: Job, { files }: Attempt): Promise<void> {
    const text = await this.#scratch.keepFailed(seq, files);
    if (text !== undefined) this.#options.tell(`job ${seq} ${text}`);
  }

  #sceneOf(
    { outcome, end, host, text, stderr, startedAtMs, isBroken = false, jobsThatFit }: Attempt,
    machine: Machine,
  ): Scene {
    const { rests, id } = machine;
    if (outcome === 'succeeded') this.#health.succeeded(machine);
    if (jobsThatFit !== undefined) {
      if (machine.jobsThatFit === Infinity)
        this.#search.tellOnce(`a job ${text}, so fewer run there at once`);
      if (this.#health.crowded(machine, jobsThatFit, performance.now()))
        return { machine: id, isSuspect: false };
    }
    // Without an end, a job has failed here: its input has vanished, for example.
    if (outcome !== 'lost' && (outcome !== 'failed' || end === undefined))
      return { machine: id, isSuspect: false, wasCutShort: Date.now() - startedAtMs > cutShortAfterMs };
    const hasBegun = end?.isSetup !== true && end?.exitCode !== 126 && end?.exitCode !== 127;
    const isSuspect = this.#health.failed(machine, hasBegun, performance.now()) || isBroken;
    if (rests === 0 && machine.rests > 0)
      this.#options.tell(
        `${host} rests, because ${machine.streak} jobs in a row have failed there: ${stderr.lastLine || `the last one ${text}`}`,
      );
    return { machine: id, isSuspect, isBroken };
  }

  #finishIfDone(): void {
    if (this.#reporting === 0 && this.#queue.isDone) this.#finish(this.#inputError);
  }
}
