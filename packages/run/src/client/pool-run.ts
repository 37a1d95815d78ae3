import { setMaxListeners } from 'node:events';
import { rm, writeFile } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { ErrorCode, RSerPoolError } from 'rserpool';
import type { FailoverReason, PoolUser, Session } from 'rserpool';
import { Conversation, ConversationEnd, elementMessage } from '../conversation.ts';
import { JobQueue } from '../jobs/job-queue.ts';
import type { Job, QueueOptions } from '../jobs/job-queue.ts';
import { lineBlocks } from '../jobs/line-blocks.ts';
import { JobSender } from './job-attempt.ts';
import type { Attempt, AttemptOptions } from './job-attempt.ts';
import { receiveGreeting } from '../rsplib/greeting.ts';
import { ScratchFolder } from './scratch-folder.ts';

/** A stream that becomes the standard input of many jobs. */
export interface PipeOptions {
  readonly stream: AsyncIterable<Uint8Array>;
  /** Each job gets whole lines of at most this size, or one that is longer. */
  readonly blockBytes: number;
  /** @param stdin the file with the block of the job */
  readonly newJob: (stdin: string) => Job;
}

export interface RunOptions extends AttemptOptions, QueueOptions {
  readonly pool: string;
  /** Jobs at the same time. Default: as many as the pool has room for. */
  readonly maxJobs?: number | undefined;
  /** An element that sends nothing for this time is lost, and its job runs elsewhere. Default {@link defaultKeepMs}. */
  readonly keepMs?: number | undefined;
  readonly pipe?: PipeOptions | undefined;
  readonly signal: AbortSignal;
  /** Says what people may want to know meanwhile: a machine refuses the jobs, or is busy. */
  readonly tell: (text: string) => void;
  /** An element runs the job. */
  readonly onStart: (job: Job, host: string) => void;
  /** An attempt has given no result, and the job runs again. */
  readonly onRepeat: (job: Job, attempt: Attempt) => void;
  /** A job is over, and its files are at their places. The next one waits for the promise. */
  readonly onEnd: (job: Job, attempt: Attempt) => Promise<void>;
}

export const defaultKeepMs = 10_000;
/** How long to wait for another element when the first ones refuse the jobs of this user. */
const refusedForMs = 5_000;
/** When all elements are full, or there are none. */
const retryDelayMs = { min: 100, max: 1_000 };
/** Ends of a session for which an element is not to blame, nor is its job. */
const inOrder: ReadonlySet<FailoverReason | undefined> = new Set(['closed', 'rejected', 'requested']);

/** Runs jobs in a pool. */
export class PoolRun {
  readonly #user: PoolUser;
  readonly #options: RunOptions;
  readonly #queue: JobQueue;
  readonly #scratch: ScratchFolder;
  readonly #sender: JobSender;
  readonly #stop = new AbortController();
  /** Sessions with elements that have taken jobs, by the host of their element. */
  readonly #places = new Map<Session, string>();
  readonly #refusing = new Set<string>();
  /** Calls of `onEnd` that have not resolved. */
  #reporting = 0;
  #isSearching = false;
  #hasWorked = false;
  #finish: (error?: Error) => void = () => undefined;
  /** A job has begun, so that there is room for another block of the pipe. */
  #readOn: () => void = () => undefined;

  constructor(user: PoolUser, jobs: readonly Job[], options: RunOptions) {
    this.#user = user;
    this.#options = options;
    this.#queue = new JobQueue(jobs, options);
    this.#queue.isOpen = options.pipe !== undefined;
    this.#scratch = new ScratchFolder(options.directory);
    this.#sender = new JobSender(options, this.#scratch);
    setMaxListeners(0, this.#stop.signal); // each session has some
  }

  /** For progress. */
  get state(): JobQueue['counts'] & {
    readonly machines: number;
    readonly waiting: number;
    /** Further jobs may come from standard input. */
    readonly mayGrow: boolean;
  } {
    const { counts, waiting, isOpen } = this.#queue;
    return { ...counts, waiting, mayGrow: isOpen, machines: new Set(this.#places.values()).size };
  }

  /**
   * Resolves when every job is over, whatever became of it.
   * @throws RSerPoolError aborted; no-element if all elements refuse the jobs; an error of the disk or of `onEnd`
   */
  async run(): Promise<void> {
    const { signal } = this.#options;
    const abort = (): void =>
      this.#finish(new RSerPoolError(ErrorCode.aborted, 'the run was aborted', { cause: signal.reason }));
    signal.addEventListener('abort', abort);
    try {
      await new Promise<void>((resolve, reject) => {
        this.#finish = (error) => (error === undefined ? resolve() : reject(error));
        if (signal.aborted) abort();
        else if (this.#queue.isDone) resolve();
        else this.#search();
        if (this.#options.pipe !== undefined) this.#readPipe(this.#options.pipe).catch(reject);
      });
    } finally {
      signal.removeEventListener('abort', abort);
      this.#stop.abort();
      this.#scratch.remove();
    }
  }

  /** Reads only a few blocks ahead, so that the stream can be longer than the disk is large. */
  async #readPipe({ stream, blockBytes, newJob }: PipeOptions): Promise<void> {
    for await (const block of lineBlocks(stream, blockBytes)) {
      const path = this.#scratch.newPath();
      await writeFile(path, block);
      if (this.#stop.signal.aborted || this.#queue.isHalted) return;
      this.#queue.add(newJob(relative(this.#options.directory, path)));
      this.#search();
      while (this.#queue.waiting > this.#queue.counts.running)
        await new Promise<void>((resolve) => (this.#readOn = resolve));
    }
    this.#queue.isOpen = false;
    this.#finishIfDone();
  }

  /** Looks for one more place while jobs wait. One search at a time is enough, because the next begins as soon as it has found a place. */
  #search(): void {
    const { maxJobs = Infinity } = this.#options;
    if (this.#isSearching || this.#queue.waiting === 0 || this.#places.size >= maxJobs) return;
    if (this.#stop.signal.aborted) return;
    this.#isSearching = true;
    this.#usePlace().then(
      () => this.#search(),
      (thrown: unknown) => this.#finish(thrown instanceof Error ? thrown : new Error(String(thrown))),
    );
  }

  async #usePlace(): Promise<void> {
    const { pool, keepMs: silenceTimeoutMs = defaultKeepMs } = this.#options;
    const session = await this.#user.openSession(pool, {
      ...{ waitForPool: true, timeoutMs: Infinity, silenceTimeoutMs, retryDelayMs },
      signal: this.#stop.signal,
    });
    session.awaitReply(true);
    let reason: FailoverReason | undefined;
    session.on('disconnect', (event) => {
      // A full element says nothing and rejects the session, which looks further. It leaves one of RSPLIB that does not know its options.
      if (event.reason === 'rejected' || event.reason === 'requested' || session.state.messagesReceived === 0)
        return;
      reason = event.reason;
      session.abort();
    });
    try {
      await this.#runJobs(session, () => reason);
    } catch (thrown) {
      if (!(thrown instanceof ConversationEnd)) throw thrown; // the element is gone while it had no job
    } finally {
      if (this.#places.delete(session)) await session.close();
      else {
        this.#isSearching = false;
        session.abort();
      }
    }
  }

  /** Runs one job after the other at the same element. */
  async #runJobs(session: Session, reason: () => FailoverReason | undefined): Promise<void> {
    const conversation = new Conversation(session, elementMessage);
    for (;;) {
      const greeting = await receiveGreeting(session, conversation);
      if (greeting === undefined) return;
      const job = this.#queue.next();
      if (job === undefined) return;
      this.#readOn();
      const { host } = greeting;
      const onTaken = (): void => {
        this.#found(session, host);
        this.#options.onStart(job, host);
      };
      if (this.#places.has(session)) onTaken(); // an element says it only once
      const limited = { ...job, ...this.#queue.limitsOf(job) };
      const attempt = await this.#sender.attempt(limited, conversation, greeting, onTaken, () => ({
        outcome: inOrder.has(reason()) ? 'returned' : 'lost',
        text: `lost its machine ${host} (${reason() ?? 'misbehaved'})`,
      }));
      if (attempt.refusal !== undefined) this.#refused(host, attempt.refusal);
      await this.#ended(job, attempt);
      // After a refusal, the session goes on to other elements.
      if (attempt.end === undefined && (attempt.refusal === undefined || this.#places.has(session))) return;
    }
  }

  #found(session: Session, host: string): void {
    if (this.#places.has(session)) return;
    this.#places.set(session, host);
    this.#isSearching = false;
    this.#hasWorked = true;
    this.#search();
  }

  async #ended(job: Job, attempt: Attempt): Promise<void> {
    if (this.#stop.signal.aborted) return;
    if (attempt.outcome === 'succeeded') await this.#scratch.accept(attempt.files);
    const verdict = this.#queue.ended(job, attempt.outcome);
    if (verdict === 'again') {
      attempt.stdout.discard();
      attempt.stderr.discard();
      this.#options.onRepeat(job, attempt);
      this.#search();
    } else {
      if (job.stdin !== undefined) await rm(join(this.#options.directory, job.stdin));
      this.#reporting++;
      await this.#options.onEnd(job, attempt);
      this.#reporting--;
    }
    this.#finishIfDone();
  }

  #finishIfDone(): void {
    if (this.#reporting === 0 && this.#queue.isDone) this.#finish();
  }

  /** An element that does not trust this user is of no use, but others may be. */
  #refused(host: string, reason: string): void {
    if (!this.#refusing.has(host)) this.#options.tell(`${host} refuses the jobs: ${reason}`);
    this.#refusing.add(host);
    if (this.#hasWorked || this.#refusing.size > 1) return;
    setTimeout(() => {
      const text = `no machine takes the jobs. ${host} says: ${reason}`;
      if (!this.#hasWorked) this.#finish(new RSerPoolError(ErrorCode.noElement, text));
    }, refusedForMs).unref();
  }
}
