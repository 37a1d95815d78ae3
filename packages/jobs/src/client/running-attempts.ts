import type { Job } from '../engine/job-queue.ts';
import type { Machine } from '../engine/machine-health.ts';
import type { Attempt } from './attempt.ts';
import type { ElementSession } from './element-session.ts';
import type { Contact, SilenceWatch } from './silence-watch.ts';
import { Wakeup } from './wakeup.ts';

/** An element that has lost its user needs this time until the processes of the job are gone. */
const stopMs = 3_000;

/** Where a job is tried. */
export interface Assignment {
  readonly job: Job;
  readonly session: ElementSession;
  readonly machine: Machine;
}

export interface EndedAssignment extends Assignment {
  readonly attempt: Attempt;
}

interface Running extends Assignment {
  readonly startedAtMs: number;
  contact: Contact;
  /** An earlier attempt has written into the same folder meanwhile. */
  isMixed: boolean;
}

interface Run {
  /** The folder that all attempts share, if there is one. */
  readonly workdir: string | undefined;
  readonly tell: (text: string) => void;
  readonly onContact: (assignment: Assignment, contact: Contact) => void;
  /** Removes the files and output of an attempt that does not count. */
  readonly discard: (attempt: Attempt) => void;
}

/**
 * The attempts that are under way. One whose machine is lost stays until another machine takes its job, and even then its session stays
 * open: the machine may only be cut off. In folders of their own, the first attempt that succeeds counts. In a shared folder, two attempts
 * that have run at once spoil each other, so both are ended.
 */
export class RunningAttempts {
  readonly #watch: SilenceWatch;
  readonly #run: Run;
  readonly #all = new Set<Running>();
  /** Jobs that were overtaken and are not over, with the result of an earlier attempt once there is one. */
  readonly #contested = new Map<Job, EndedAssignment | undefined>();

  constructor(watch: SilenceWatch, run: Run) {
    this.#watch = watch;
    this.#run = run;
  }

  /** Attempts that still have their jobs, although nothing is heard of them. */
  get silent(): number {
    return [...this.#all].filter(({ contact, session }) => contact !== 'heard' && !session.isOvertaken)
      .length;
  }

  /** Whether a job of a lost machine could go to this one, or to any. */
  hasJobFor(machine: Machine | undefined): boolean {
    return this.#lostBeside(machine) !== undefined;
  }

  /** @returns an attempt of a lost machine, which no longer counts as that of its job */
  overtake(by: Machine): (Assignment & { readonly startedAtMs: number }) | undefined {
    const lost = this.#lostBeside(by);
    if (lost === undefined) return undefined;
    lost.session.isOvertaken = true;
    this.#contested.set(lost.job, this.#contested.get(lost.job));
    return lost;
  }

  /** @returns what counts for the job, which may come from an earlier attempt; undefined if this one was overtaken */
  async run(assignment: Assignment, attemptAt: () => Promise<Attempt>): Promise<EndedAssignment | undefined> {
    const { job, session } = assignment;
    const waiting = this.takeEarlier(job);
    if (waiting !== undefined) return waiting;
    const running: Running = { ...assignment, contact: 'heard', isMixed: false, startedAtMs: Date.now() };
    this.#all.add(running);
    const attempt = await this.#watch
      .during(session, attemptAt(), (contact) => this.#changed(running, contact))
      .finally(() => this.#all.delete(running));
    if (running.contact !== 'heard' && session.silentMs === 0) this.#changed(running, 'heard');
    if (session.isOvertaken) {
      this.#offer({ ...assignment, attempt });
      return undefined;
    }
    const earlier = this.takeEarlier(job);
    if (earlier === undefined && !running.isMixed) return { ...assignment, attempt };
    this.#run.discard(attempt);
    if (earlier !== undefined) return earlier;
    await new Wakeup().wait(stopMs);
    return {
      ...assignment,
      attempt: { ...attempt, outcome: 'returned', text: 'ran on two machines at once' },
    };
  }

  /** @returns the result of an attempt that was overtaken, and has succeeded after all */
  takeEarlier(job: Job): EndedAssignment | undefined {
    const earlier = this.#contested.get(job);
    if (earlier !== undefined) this.#contested.set(job, undefined);
    return earlier;
  }

  /** A job is over, so that its other attempts are of no use. Those in a shared folder are still listened to. */
  forget(job: Job): void {
    if (!this.#contested.has(job)) return;
    const earlier = this.takeEarlier(job);
    if (earlier !== undefined) this.#run.discard(earlier.attempt);
    this.#contested.delete(job);
    if (this.#run.workdir !== undefined) return;
    for (const running of this.#all) if (running.job === job) running.session.session.abort();
  }

  #changed(running: Running, contact: Contact): void {
    running.contact = contact;
    this.#run.onContact(running, contact);
    const { workdir, tell } = this.#run;
    if (contact !== 'heard' || !running.session.isOvertaken || workdir === undefined) return;
    const { job, session } = running;
    const current = this.#currentOf(job);
    session.session.abort();
    const text = `job ${job.seq} also went on at ${session.host}, which is back`;
    if (!this.#contested.has(job))
      tell(`${text}. Check its files in ${workdir}: two attempts may have mixed them`);
    if (current === undefined || current.isMixed) return;
    current.isMixed = true;
    current.session.session.abort();
    tell(
      `${text}. Both attempts may have written into ${workdir}, so they are ended, and the job begins again`,
    );
  }

  /** An attempt that was overtaken has ended. */
  #offer(ended: EndedAssignment): void {
    const { job, attempt } = ended;
    const isWanted = this.#contested.has(job) && this.#contested.get(job) === undefined;
    if (isWanted && attempt.outcome === 'succeeded' && this.#run.workdir === undefined) {
      this.#contested.set(job, ended);
      this.#currentOf(job)?.session.session.abort();
    } else this.#run.discard(attempt);
  }

  #currentOf(job: Job): Running | undefined {
    return [...this.#all].find((running) => running.job === job && !running.session.isOvertaken);
  }

  #lostBeside(other: Machine | undefined): Running | undefined {
    if (!this.#watch.isProbing) return undefined; // this is asked for each job
    if (other?.obstacle?.isRefusal === true) return undefined;
    return [...this.#all].find(
      ({ contact, session, machine }) => contact === 'lost' && !session.isOvertaken && machine !== other,
    );
  }
}
