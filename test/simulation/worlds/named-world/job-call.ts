import { codeOf } from '../step-world/program.ts';
import type { VirtualProcess } from '../virtual-processes.ts';
import type { Books } from './books.ts';
import type { Answer, Client, FoundCall } from './deployment.ts';
import type { Job } from './job.ts';
import type { CallError, CallOptions } from './library.ts';
import type { StoreAudit } from './store-audit.ts';

/** What faults and other users can make of any call. A holder cannot know that a retry is that of a read, so even that can be `perhaps-done`. */
export const passingCodes: readonly string[] = [
  'timeout',
  'gave-up',
  'store-failed',
  'overloaded',
  'closed',
  'perhaps-done',
];
/** What they can also make of a change. */
const changeCodes = ['aborted', 'unfinished', 'state-conflict', 'answer-lost', 'duplicate-key'];

/** A user's application in one process. */
export interface Seat {
  readonly books: Books;
  readonly audit: StoreAudit;
  readonly process: VirtualProcess;
  readonly client: Client;
}

/** Makes or resumes the call of a job once, perhaps stops it, and compares what its caller is told with what the store has. */
export class JobCall {
  readonly #seat: Seat;
  readonly #job: Job;
  readonly #found: FoundCall | undefined;
  readonly #stopper = new AbortController();
  #hasStopped = false;
  #isOver = false;

  /** @param found the unfinished call that it resumes */
  constructor(seat: Seat, job: Job, found?: FoundCall) {
    this.#seat = seat;
    this.#job = job;
    this.#found = found;
  }

  /** @param mood `patient`: it neither stops nor times out @returns the call's error */
  async run(mood: 'patient' | 'fickle'): Promise<CallError | undefined> {
    const { books } = this.#seat;
    const job = this.#job;
    let error: CallError | undefined;
    try {
      const answer = this.#begin(mood === 'patient' ? { timeoutMs: 90_000 } : this.#planImpatience());
      if (job.isStream) await this.#read(answer, mood === 'fickle' && books.draw.chance(0.25));
      else this.#onResult(await answer);
    } catch (thrown) {
      if (!(thrown instanceof Error && 'done' in thrown)) throw thrown;
      error = thrown as CallError;
      this.#onError(error);
    }
    this.#isOver = true;
    if (this.#hasStopped && job.isStream) await this.#checkStop();
    return error;
  }

  #begin(options: CallOptions): Answer {
    const { client } = this.#seat;
    const [job, found] = [this.#job, this.#found];
    const { method, hasKey } = job.order;
    this.#trace(`${found ? 'resumes' : 'calls'} ${method} ${JSON.stringify([options, job.order])}`);
    if (found === undefined) {
      job.calls++;
      return client.call(method, job.input, { ...options, ...(hasKey && { key: job.label }) });
    }
    job.resumes++;
    if (found.isStopped) job.resumesAfterStop++;
    return found.resume(options);
  }

  /** Stops at a random time, or when the handler is at a random point. */
  #planImpatience(): CallOptions {
    const { books, process } = this.#seat;
    const { draw } = books;
    const abort = (): void => {
      if (this.#isOver || this.#stopper.signal.aborted) return;
      this.#onStop();
      this.#stopper.abort();
    };
    if (draw.chance(0.15)) process.setTimer(draw.small(0, 3_000, 4), abort);
    if (draw.chance(0.25))
      this.#job.trap = { passes: draw.small(0, 15, 2), spring: () => process.setTimer(0, abort) };
    return {
      signal: this.#stopper.signal,
      ...(books.strikes(0.15) && { timeoutMs: draw.small(1, 3_000, 3) }),
    };
  }

  #onStop(): void {
    this.#trace('stops');
    this.#seat.books.count('stops');
    this.#hasStopped = true;
  }

  async #read(answer: Answer, leaves: boolean): Promise<void> {
    const { books, process } = this.#seat;
    const job = this.#job;
    const wanted = leaves ? books.draw.small(1, 8, 2) : Infinity;
    let count = 0;
    for await (const item of answer) {
      this.#trace(`reads ${String(item)}`);
      const first = (job.items[count++] ??= item);
      if (item !== first && job.journals <= 1)
        books.violation(
          'items-never-change',
          job,
          `item ${count} was ${String(first)}, and is ${String(item)}`,
        );
      if (books.draw.chance(0.3)) await process.sleep(books.draw.small(1, 200, 2));
      if (count < wanted) continue;
      this.#onStop();
      break;
    }
    this.#trace('is through');
    // A reader that leaves before the first step waits for no end, and neither does one whose signal has fired.
    if (!this.#hasStopped || (job.order.method === 'count' && !this.#stopper.signal.aborted))
      this.#expectCommit('its stream has ended', () => true);
    if (!this.#hasStopped && count < Math.min(job.items.length, job.itemsAtStop) && job.journals <= 1)
      books.violation(
        'items-never-change',
        job,
        `the stream ends after ${count} of ${job.items.length} items`,
      );
  }

  #onResult(result: unknown): void {
    const { label, order } = this.#job;
    this.#trace(`gets ${String(result)}`);
    this.#expectCommit(`its answer is '${String(result)}'`, (lines) => {
      if (order.method === 'forget') return true;
      return result === (order.method === 'order' ? lines.at(-1) : `${label} at ${lines.length}`);
    });
  }

  #expectCommit(what: string, fits: (lines: readonly string[]) => boolean): void {
    const { books } = this.#seat;
    books.count('answers');
    if (!this.#job.commits.some(fits))
      books.violation('answers-follow-their-write', this.#job, `${what}, which the store does not have`);
  }

  #onError(error: CallError): void {
    const { books, audit } = this.#seat;
    const job = this.#job;
    const code = codeOf(error);
    this.#trace(`${code}: ${error.message}`);
    books.count(`error ${code}`);
    const isOwn = code === 'declined' || (code === 'failed' && job.isDoomed);
    // A resume can find that the call was stopped before its first step.
    const mayBeWithdrawn =
      this.#found !== undefined || (job.isStream && job.journals === 0 && this.#hasStopped);
    if (
      !isOwn &&
      !(code === 'withdrawn' && mayBeWithdrawn) &&
      !passingCodes.includes(code) &&
      !changeCodes.includes(code)
    )
      books.violation('calls-fail-for-a-reason', job, `${code}: ${error.message}`);
    void error.done.then((done) => {
      this.#trace(`done: ${done}`);
      if (done === true) this.#expectCommit(`'${code}' says that it is done`, () => true);
      const isDenied = done === false || (code === 'declined' && job.order.method === 'claim');
      if (!isDenied || this.#found !== undefined) return;
      job.deniedCalls++;
      audit.checkCounts(job);
    });
  }

  /** The session's next call follows the Stop. A page repeats a Stop until it has arrived, and a Node client gives up on a store that fails. */
  async #checkStop(): Promise<void> {
    const { books, audit, client } = this.#seat;
    const job = this.#job;
    if (books.draw.chance(0.3) || (client.kind === 'node' && books.phase !== 'calm')) return;
    try {
      await client.unfinished();
    } catch (thrown) {
      if (passingCodes.includes(codeOf(thrown))) return;
      throw thrown;
    }
    this.#trace('has delivered its Stop');
    books.count('delivered stops');
    job.isStopDelivered = true;
    const { open } = audit.present;
    // A call that has failed by itself meanwhile is not running either.
    if (audit.openJob === job && job.hasOneCaller && open?.isStopped === false && open.untilMs > 0)
      books.violation('stops-are-stored', job, 'it is still running');
  }

  #trace(text: string): void {
    const { books, process, client } = this.#seat;
    books.trace?.(`job ${this.#job.id}: ${client.kind} ${process.address} ${text}`);
  }
}
