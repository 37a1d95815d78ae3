// Decides whether a program has survived a failure. Only a finished job counts: a stuck program often still reports that it is ready.
import { setTimeout as sleep } from 'node:timers/promises';
import type { Job } from './job.ts';
import type { Verdict } from './row-order.ts';
import type { Site, StartOptions } from './site.ts';

/** A job is stuck if it reaches no further goal for this long, after the cause of the failure has gone. */
const progressLimitMs = 100_000;
/** Time for the last lines of a process to pass the log's pipe. */
const lastWordsMs = 1_000;
const shownLogLines = 24;

/** A job is interrupted if it throws, or if a process ends. */
type JobState = 'running' | 'finished' | 'interrupted';

/** A job under way. */
export class JobRun {
  readonly #site: Site;
  readonly #job: Job;
  readonly #settled: Promise<JobState>;

  private constructor(site: Site, job: Job) {
    this.#site = site;
    this.#job = job;
    const finished = site.row.job(job).then(
      () => 'finished' as const,
      (error: unknown) => {
        job.progress = `failing with ${String(error)}`;
        return 'interrupted' as const;
      },
    );
    const ends = site.processes.map(({ ended }) => ended.then(() => 'interrupted' as const));
    this.#settled = Promise.race([finished, ...ends]);
  }

  static async start(site: Site, registrar: 'same' | 'new'): Promise<JobRun> {
    return new JobRun(site, await site.newJob(registrar));
  }

  /** Waits for the end of the job, but not longer than this. */
  async wait(limitMs: number): Promise<JobState> {
    const done = new AbortController();
    try {
      return await Promise.race([this.#settled, sleep(limitMs, 'running' as const, done)]);
    } finally {
      done.abort();
    }
  }

  /** @param phase at 'startup', the program may end with a message */
  async verdict(phase: 'startup' | 'service' = 'service'): Promise<Verdict> {
    const state = await this.#waitWhileProgressing();
    const { program, log } = this.#site.life;
    const ended = this.#site.processes.find(({ isRunning }) => !isRunning);
    if (ended === undefined && state === 'finished') return { outcome: 'recovered' };
    if (ended === undefined)
      return this.#failure('stuck', `the job is ${this.#job.progress}\n${this.#site.host.describeNetwork()}`);
    await sleep(lastWordsMs);
    const code = ended.signal ?? (await ended.ended).code;
    if (ended !== program) return this.#failure('crashed', `a companion has ended (${code})`);
    if (phase === 'startup' && isCleanFailure(code, log.text)) return { outcome: 'ended at startup' };
    return this.#failure('crashed', `the program has ended (${code})`);
  }

  async #waitWhileProgressing(): Promise<JobState> {
    for (;;) {
      const { reachedGoals } = this.#job;
      const state = await this.wait(progressLimitMs);
      if (state !== 'running' || this.#job.reachedGoals === reachedGoals) return state;
    }
  }

  #failure(outcome: Verdict['outcome'], reason: string): Verdict {
    const { log, sameHost, secondHost } = this.#site.life;
    const companionLogs = [...sameHost, ...secondHost].flatMap(({ stderr }) =>
      stderr.items.slice(-shownLogLines / 2).map((line) => `companion: ${line}`),
    );
    const lines = log.text.split('\n').filter((line) => line !== '');
    return { outcome, details: [reason, ...lines.slice(-shownLogLines), ...companionLogs].join('\n') };
  }
}

/** Node prints its version after an uncaught exception, and exits with 13 if nothing is left to settle a top-level await. */
function isCleanFailure(code: number | string | null, log: string): boolean {
  const hasFailed = typeof code === 'number' && code !== 0 && code !== 13;
  return hasFailed && log.trim() !== '' && !/^Node\.js v\d|^ +at /m.test(log);
}

/** Runs a job with a new registrar and new peers. */
export async function judgeNewJob(site: Site): Promise<Verdict> {
  return (await JobRun.start(site, 'new')).verdict();
}

/** Starts the program again, and runs a first job. @throws Error if that fails although the host works */
export async function restart(site: Site, options: StartOptions): Promise<void> {
  await site.stop();
  site.start(options);
  const { outcome, details = '' } = await judgeNewJob(site);
  if (outcome !== 'recovered') throw new Error(`${outcome} without any failure of the host: ${details}`);
}
