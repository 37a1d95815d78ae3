// The rules for what a store may be made to hold. They look at each write that takes effect, and at no holder.
import type { Books } from './books.ts';
import { pool } from './deployment.ts';
import type { Job } from './job.ts';
import { assemble, noSession, recordedIn, startedIn } from './stored-session.ts';
import type { Entries, StoredSession, Unsealer } from './stored-session.ts';

export const sessionId = 'shared';

/** The history of the world's session. */
export class StoreAudit {
  readonly versions: StoredSession[] = [noSession];
  readonly #books: Books;
  readonly #unsealer: Unsealer;

  constructor(books: Books, unsealer: Unsealer) {
    this.#books = books;
    this.#unsealer = unsealer;
  }

  get present(): StoredSession {
    return this.versions.at(-1) ?? noSession;
  }

  get openJob(): Job | undefined {
    return this.#openJobOf(this.present);
  }

  onWritten(process: string, name: string, entries: Entries): void {
    if (name.startsWith('#') && name !== this.present.callEntry) return;
    const [before, after] = [
      this.present,
      this.#unsealer.read(assemble(entries, `${pool}/${sessionId}`).entry),
    ];
    this.versions.push(after);
    this.#books.trace?.(`${process} stores ${this.#describe(after)}`);
    this.#checkState(before, after);
    this.#checkOpenCall(process, before, after);
  }

  /** No call that is reported as not done may have had an effect, whether before that or afterwards. */
  checkCounts(job: Job): void {
    const allowed = job.calls - job.deniedCalls;
    const invariant = job.deniedCalls > 0 ? 'calls-that-are-not-done-do-not-count' : 'calls-count-once';
    const what = `${job.commits.length} changes and ${job.journals} journals come from ${allowed} calls`;
    if (Math.max(job.commits.length, job.journals) > allowed) this.#books.violation(invariant, job, what);
  }

  #checkState(before: StoredSession, after: StoredSession): void {
    const books = this.#books;
    if (
      after.state === null &&
      after.endedCount > before.endedCount &&
      after.ended.at(-1)?.outcome === 'returned'
    ) {
      this.#onDeleted(after);
      return;
    }
    if (before.lines.some((line, index) => after.lines[index] !== line))
      books.violation(
        'stored-changes-stay',
        undefined,
        `${before.lines.length} lines became [${after.lines.join()}]`,
      );
    const added = after.lines.slice(before.lines.length).filter((line) => !line.includes('='));
    for (const line of added) {
      const job = books.jobIn(line);
      if (job.order.hasKey && job.commits.length > 0)
        books.violation('keys-count-once', job, 'it counts again');
      const openJob = this.#openJobOf(before);
      if (openJob !== undefined && openJob !== job)
        books.violation('unfinished-calls-keep-the-state', job, `it overtakes job ${openJob.id}`);
      this.#onCommit(job, after);
    }
  }

  #onDeleted(after: StoredSession): void {
    const books = this.#books;
    books.count('deletions');
    for (const job of books.jobs) job.hasOutlivedSession ||= job.journals > 0;
    if (after.ended.slice(0, -1).some(({ answer }) => answer !== undefined))
      books.violation('deleting-leaves-no-data', undefined, 'an earlier answer is still stored');
    this.#onCommit(books.jobIn(this.#unsealer.textOf(after.ended.at(-1)?.answer)), after);
  }

  #onCommit(job: Job, { lines }: StoredSession): void {
    this.#books.count('changes');
    job.commits.push(lines);
    this.checkCounts(job);
  }

  #checkOpenCall(process: string, before: StoredSession, after: StoredSession): void {
    const books = this.#books;
    const [earlierJob, job, { open }] = [this.#openJobOf(before), this.#openJobOf(after), after];
    const continues = open !== undefined && before.open?.journal[0] === open.journal[0];
    if (earlierJob !== undefined && !continues) earlierJob.haltedAtMs ??= books.nowMs;
    if (job === undefined || open === undefined) return;
    if (open.isStopped && !job.isStream) books.violation('only-streams-stop', job, 'it is stored as stopped');
    if (!continues) {
      job.journals++;
      this.checkCounts(job);
      if (earlierJob !== undefined)
        books.violation('unfinished-calls-keep-the-state', job, `it replaces job ${earlierJob.id}`);
    } else if (!after.journalText.startsWith(before.journalText))
      books.violation('stored-journals-only-grow', job, 'it has lost entries');
    if (continues && before.open?.isStopped === true && !open.isStopped) this.#onContinued(job);
    if (job.isStopDelivered && job.hasOneCaller && !open.isStopped)
      books.violation('stopped-calls-stay-stopped', job, 'it runs after its Stop was delivered');
    job.haltedAtMs = open.isStopped ? (job.haltedAtMs ?? books.nowMs) : undefined;
    job.itemsAtStop = Number(/^stop ""\t\{"items":(\d+)/m.exec(after.journalText)?.[1] ?? job.itemsAtStop);
    const tenure = job.tenures.get(open.holder) ?? {
      process,
      isFinishing: continues && open.isUnattended === true,
      recorded: new Set(continues ? recordedIn(before) : []),
      started: new Map(),
    };
    if (continues && !job.tenures.has(open.holder)) books.count('takeovers');
    job.tenures.set(open.holder, tenure);
    for (const name of startedIn(after))
      if (!tenure.started.has(name))
        tenure.started.set(name, open.isStopped ? 'with a stop' : 'before a stop');
  }

  /** Each time needs a call that has asked for it. A retry has not. */
  #onContinued(job: Job): void {
    this.#books.count('continued stops');
    if (++job.continuations > job.calls - 1 + job.resumesAfterStop)
      this.#books.violation('stopped-calls-stay-stopped', job, 'it is continued unasked');
  }

  #openJobOf({ open, journalText }: StoredSession): Job | undefined {
    return open && this.#books.jobIn(journalText);
  }

  #describe(session: StoredSession): string {
    const { open, next, ended, endedCount, lines, state } = session;
    const lease = open?.untilMs === 0 ? 'free' : 'held';
    const call = open && [
      `job ${this.#openJobOf(session)?.id} ${lease}`,
      open.isStopped ? 'stopped' : '',
      open.steps,
      session.journalText.split('\n').slice(1).at(-1),
    ];
    const end = `${endedCount} ended, the last ${ended.at(-1)?.outcome}`;
    return `${state === null ? 'no state' : `${lines.length} lines to '${lines.at(-1)}'`}; ${end}; ${next ? 'a turn' : 'no turn'}; ${call?.join(' ') ?? ''}`;
  }
}
