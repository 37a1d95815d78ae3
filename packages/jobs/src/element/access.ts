import { timingSafeEqual } from 'node:crypto';
import type { Log } from '@rserpool/pool';
import type { JobMessage } from '../conversation.ts';
import { onlyOwner, ownerProof } from '../owner-key.ts';
import type { Admission, JobGuard } from '../permit.ts';

/** Logs drop entries when there are many, so jobs that begin within this time share one. */
const logIntervalMs = 250;
/** Of a command in the log. */
const maxLoggedCharacters = 1_000;

/** Who may run jobs at an element, and the log of who did. */
export class Access {
  readonly rule: JobGuard | 'owner' | 'everybody';
  readonly #ownerKey: Uint8Array;
  readonly #log: Log;
  /** Undefined if the next job can be logged at once. */
  #unlogged: object[] | undefined;
  #lastRefusal = '';

  constructor(rule: Access['rule'], ownerKey: Uint8Array, log: Log) {
    this.rule = rule;
    this.#ownerKey = ownerKey;
    this.#log = log;
  }

  async admit(job: JobMessage, challenge: string): Promise<Admission> {
    if (this.rule === 'everybody') return { user: 'anonymous' };
    if (this.rule !== 'owner') return this.rule.admit(job, challenge);
    const given = Buffer.from(job.proof ?? '');
    const expected = Buffer.from(ownerProof(this.#ownerKey, challenge, job.text));
    const isProven = given.length === expected.length && timingSafeEqual(given, expected);
    return isProven ? { user: `uid ${process.geteuid?.() ?? ''}` } : { refusal: onlyOwner };
  }

  logJob(user: string, from: string, command: string): void {
    const job = { user, from, command: command.slice(0, maxLoggedCharacters) };
    if (this.#unlogged === undefined) this.#logJobs([job]);
    else this.#unlogged.push(job);
  }

  /** A user that is refused tries again and again, for which one line is enough. */
  logRefusal(from: string, text: string): void {
    const refusal = `${from.replace(/:\d+$/, '')} ${text}`;
    if (refusal !== this.#lastRefusal) this.#log('warn', 'job refused', { user: from, text });
    this.#lastRefusal = refusal;
  }

  #logJobs(jobs: readonly object[]): void {
    this.#unlogged = undefined;
    if (jobs.length === 0) return;
    this.#log('info', 'jobs started', { jobs });
    const next = (this.#unlogged = []);
    setTimeout(() => this.#logJobs(next), logIntervalMs);
  }
}
