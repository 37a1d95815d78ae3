import { jobCookie, readJobCookie } from './job.ts';
import type { Job, JobMessageType } from './job.ts';
import type { ProcessorTask, SharedProcessor } from './shared-processor.ts';

/** What all jobs of an element share. */
export interface JobElement {
  readonly processor: SharedProcessor;
  /** Work between two state cookies; Infinity for none. */
  readonly calculationsPerCookie: number;
  /** Whether it takes one more job. */
  admits(): boolean;
}

/** The session with the user. */
export interface UserLink {
  send(type: JobMessageType, job: Job): void;
  saveState(cookie: Uint8Array): void;
  /** Sends the user to another element. */
  reject(): void;
}

const noJob: Job = { jobId: 0, calculations: 0 };

/** The element's side of a CalcApp session, without I/O. A session has one job at a time. */
export class ServedJob implements ProcessorTask {
  readonly #element: JobElement;
  readonly #user: UserLink;
  #job: Job | undefined;
  #doneElsewhere = 0;
  // These three are values of the processor's progress.
  #beganAt = 0;
  #endsAt = Infinity;
  #cookieAt = Infinity;

  constructor(element: JobElement, user: UserLink) {
    this.#element = element;
    this.#user = user;
  }

  get dueAt(): number {
    return Math.min(this.#endsAt, this.#cookieAt);
  }

  /** Calculations that this element has done for the job. */
  get doneHere(): number {
    return Math.min(this.#element.processor.progress, this.#endsAt) - this.#beganAt;
  }

  /** The cookie alone continues a job: users send no request after it. */
  onState(cookie: Uint8Array): void {
    const job = readJobCookie(cookie);
    if (job === undefined)
      this.#user.send('abort', noJob); // the user has to begin anew
    else this.#begin(job, job.completed);
  }

  onMessage(type: JobMessageType, job: Job): void {
    const isOurs = job.jobId === this.#job?.jobId;
    if (type === 'request' && this.#job === undefined) this.#begin(job, 0);
    else if (type === 'request' && !isOurs) this.#user.send('reject', job);
    else if (type === 'keep-alive' && isOurs) this.#user.send('keep-alive-ack', job);
    else if (type === 'abort' && isOurs) this.stop();
  }

  onDue(): void {
    if (this.#job === undefined) return;
    if (this.#element.processor.progress >= this.#endsAt) {
      this.#user.send('complete', this.#job);
      this.stop();
    } else {
      this.save();
      this.#cookieAt = this.#element.processor.progress + this.#element.calculationsPerCookie;
    }
  }

  /** Sends a state cookie. */
  save(doneHere = this.doneHere): void {
    if (this.#job !== undefined) this.#user.saveState(jobCookie(this.#job, this.#doneElsewhere + doneHere));
  }

  /** Frees its share of the processor. */
  stop(): void {
    this.#job = undefined;
    this.#element.processor.remove(this);
  }

  #begin(job: Job, doneElsewhere: number): void {
    if (!this.#element.admits()) {
      this.#user.reject();
      return;
    }
    const { processor, calculationsPerCookie } = this.#element;
    this.#job = job;
    this.#doneElsewhere = doneElsewhere;
    this.#beganAt = processor.progress;
    this.#endsAt = this.#beganAt + job.calculations - doneElsewhere;
    this.#cookieAt = this.#beganAt + calculationsPerCookie;
    this.#user.send('accept', job);
    processor.add(this);
  }
}
