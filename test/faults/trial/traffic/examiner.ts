// Holds what a pool does against what a local object does.
import { inspect, isDeepStrictEqual } from 'node:util';
import type { Draw } from '../draw.ts';
import { nowMs } from '../events.ts';
import type { Mishap, Report } from '../events.ts';

/** What makes no progress for so long is stuck. It is several times the longest fault. */
export const patienceMs = 60_000;
/** A pool that answers nothing for so long is out of service. A machine that is merely busy still answers something. */
export const outageMs = 5_000;
/** From here on, calls queue. A client lets 4 MiB wait at a server. Without its bursts, it has a few calls open, or 20 after a timeout's silence. */
const crowd = { calls: 50, sizeBytes: 4 * 1_048_576 };

/** A piece of traffic, all drawn from `draw`. */
export type Episode = (exam: Exam, draw: Draw) => Promise<unknown>;

/** Something that a client asks of a pool. */
export interface Operation {
  readonly pool: string;
  /** For people: the method, and what its input is made of. */
  readonly text: string;
  /** What it moves, about. */
  readonly sizeBytes?: number;
  readonly isUpload?: boolean;
  /** Only for a stream. */
  readonly receivedItems?: number;
  /** Its handler calls the payments. */
  readonly isOrder?: boolean;
}

/** A call that changes a session, and what does the same to its local object. */
export type Change = readonly [operation: Operation, remote: () => Promise<unknown>, local: () => unknown];

/** Ends a strand of an episode whose mishap has been reported, since its local object is of no use after it. */
class Reported extends Error {}

/** Runs the episodes of one client. */
export class Examiner {
  readonly report: (what: Report) => void;
  /** When an episode last made progress after it had run for long. On a busy machine, others wait behind it on their connection. */
  crowdedAtMs = -Infinity;
  /** By pool: operations that wait for it, and since when none of them has had an answer. */
  readonly #waits = new Map<
    string,
    { count: number; sizeBytes: number; sinceMs: number; crowdReportedMs: number }
  >();

  constructor(report: (what: Report) => void) {
    this.report = report;
  }

  async run(title: string, episode: Episode, draw: Draw): Promise<Exam> {
    const exam = new Exam(this, title);
    await exam.atOnce(1, () => episode(exam, draw));
    exam.end();
    return exam;
  }

  /** @returns a function to call when the wait is over. A call that has failed is no answer, so the silence goes on. */
  beginWait({ pool, sizeBytes = 0 }: Operation): (isAnswered: boolean) => void {
    const wait = this.#waits.get(pool) ?? { count: 0, sizeBytes: 0, sinceMs: 0, crowdReportedMs: -Infinity };
    this.#waits.set(pool, wait);
    const reportCrowd = (): void => {
      const isCrowded = wait.count >= crowd.calls || wait.sizeBytes >= crowd.sizeBytes;
      if (!isCrowded || nowMs() - wait.crowdReportedMs < 1_000) return;
      wait.crowdReportedMs = nowMs();
      this.report({ event: 'crowd', pool });
    };
    if (wait.count++ === 0) wait.sinceMs = nowMs();
    wait.sizeBytes += sizeBytes;
    reportCrowd();
    return (isAnswered) => {
      reportCrowd();
      wait.sizeBytes -= sizeBytes;
      if (--wait.count > 0 && !isAnswered) return;
      if (nowMs() - wait.sinceMs > outageMs) this.report({ event: 'outage', pool, sinceMs: wait.sinceMs });
      wait.sinceMs = nowMs();
    };
  }
}

/** One run of an episode. */
export class Exam {
  operations = 0;
  sizeBytes = 0;
  readonly #examiner: Examiner;
  readonly #title: string;
  #strands = 1;
  readonly #waiting = new Set<() => void>();
  /** Any progress restarts it: on a busy machine, the last of 200 operations may wait long for its turn. */
  readonly #watchdog = setTimeout(() => this.#onNoProgress(), patienceMs);
  readonly #startMs = nowMs();

  constructor(examiner: Examiner, title: string) {
    this.#examiner = examiner;
    this.#title = title;
  }

  end(): void {
    clearTimeout(this.#watchdog);
  }

  /** Runs strands side by side. A mishap ends only its own. */
  async atOnce(count: number, strand: (index: number) => Promise<unknown>): Promise<void> {
    this.#strands = Math.max(this.#strands, count);
    const strands = Array.from({ length: count }, (_, index) =>
      strand(index).catch((thrown: unknown) => {
        if (!(thrown instanceof Reported)) throw thrown;
      }),
    );
    await Promise.all(strands);
  }

  /** The remote call must return what the local one returns, or throw an error with the same code. @param remote calls `onProgress` for each part of an upload */
  async same(
    operation: Operation,
    remote: (onProgress: () => void) => Promise<unknown>,
    local: () => unknown,
  ): Promise<void> {
    const sinceMs = this.#begin(operation);
    const [got, expected] = await Promise.all([this.#wait(operation, sinceMs, remote), outcomeOf(local)]);
    this.#compare(operation, sinceMs, got, expected);
  }

  /**
   * Makes calls of one session at once, which must run in order. One that fails may have counted or not: the local object follows the
   * error's `done`, so each later result is still judged, and shows whether `done` was true.
   */
  async inOrder(changes: readonly Change[]): Promise<void> {
    const calls = changes.map(([operation, remote, local]) => {
      const sinceMs = this.#begin(operation);
      const ended = this.#wait(operation, sinceMs, remote);
      // Those after a stuck call are never awaited.
      ended.catch(() => undefined);
      return { operation, local, sinceMs, ended };
    });
    for (const { operation, local, sinceMs, ended } of calls) {
      const got = await ended;
      if ('value' in got || !isFailure(got.thrown)) {
        this.#compare(operation, sinceMs, got, await outcomeOf(local));
        continue;
      }
      this.#report(operation, lossOf(operation, sinceMs, got.thrown));
      const done = await this.#watch(operation, sinceMs, () => (got.thrown as { done?: unknown }).done);
      if ('value' in done && done.value === true) await outcomeOf(local);
    }
  }

  /** As `answer`, for a call that may be repeated. Each try that fails is reported. */
  async insist<T>(operation: Operation, remote: () => Promise<T>, tries: number): Promise<T> {
    const sinceMs = this.#begin(operation);
    const got = await this.#wait(operation, sinceMs, remote);
    if ('value' in got) return got.value;
    if (tries === 1 || !isFailure(got.thrown)) this.#fail(operation, lossOf(operation, sinceMs, got.thrown));
    this.#report(operation, lossOf(operation, sinceMs, got.thrown));
    return this.insist(operation, remote, tries - 1);
  }

  /** For a result that no local object can know, such as a token. */
  answer<T>(operation: Operation, remote: () => Promise<T>): Promise<T> {
    return this.insist(operation, remote, 1);
  }

  /** The remote stream must have the items of the local one, and end with it. @param afterItem resolves to false to leave both */
  async sameItems(
    operation: Operation,
    remote: AsyncIterable<unknown>,
    local: AsyncIterable<unknown>,
    afterItem: (count: number) => Promise<boolean> | boolean = () => true,
  ): Promise<void> {
    const sinceMs = this.#begin(operation);
    const items = remote[Symbol.asyncIterator]();
    const next = async (): Promise<unknown> => {
      const item = await items.next();
      return item.done === true ? endOfStream : item.value;
    };
    let count = 0;
    const expectNext = async (value: unknown): Promise<void> => {
      const step = { ...operation, receivedItems: count, text: `${operation.text}, item ${count}` };
      count++;
      this.#compare(step, sinceMs, await this.#wait(step, sinceMs, next), { value });
    };
    for await (const item of local) {
      await expectNext(item);
      if (await afterItem(count)) continue;
      await this.answer({ pool: operation.pool, text: `${operation.text}, leaving` }, async () =>
        items.return?.(),
      );
      return;
    }
    await expectNext(endOfStream);
  }

  #onProgress(): void {
    this.#watchdog.refresh();
    if (nowMs() - this.#startMs > patienceMs / 2) this.#examiner.crowdedAtMs = nowMs();
  }

  #onNoProgress(): void {
    this.#watchdog.refresh();
    if (nowMs() - this.#examiner.crowdedAtMs >= patienceMs) for (const onStuck of this.#waiting) onStuck();
  }

  #begin({ sizeBytes = 0 }: Operation): number {
    this.operations++;
    this.sizeBytes += sizeBytes;
    return nowMs();
  }

  async #wait<T>(
    operation: Operation,
    sinceMs: number,
    remote: (onProgress: () => void) => Promise<T>,
  ): Promise<Outcome<T>> {
    let endWait: ((isAnswered: boolean) => void) | undefined = this.#examiner.beginWait(operation);
    const onProgress = (): void => {
      if (endWait === undefined) return;
      this.#onProgress();
      endWait(true);
      endWait = this.#examiner.beginWait(operation);
    };
    let isAnswered = false;
    try {
      const outcome = await this.#watch(operation, sinceMs, () => remote(onProgress));
      isAnswered = 'value' in outcome || !isFailure(outcome.thrown);
      return outcome;
    } finally {
      endWait(isAnswered);
      endWait = undefined;
    }
  }

  async #watch<T>(operation: Operation, sinceMs: number, run: () => T): Promise<Outcome<Awaited<T>>> {
    let onStuck = (): void => undefined;
    const stuck = new Promise<undefined>((resolve) => (onStuck = () => resolve(undefined)));
    this.#waiting.add(onStuck);
    const outcome = await Promise.race([outcomeOf(run), stuck]);
    this.#waiting.delete(onStuck);
    if (outcome !== undefined) this.#onProgress();
    return (
      outcome ?? this.#fail(operation, { kind: 'stuck', sinceMs, text: `no progress for ${patienceMs} ms` })
    );
  }

  #compare(operation: Operation, sinceMs: number, got: Outcome<unknown>, expected: Outcome<unknown>): void {
    if ('thrown' in got) {
      if (!('thrown' in expected) || codeOf(got.thrown) !== codeOf(expected.thrown))
        this.#fail(operation, lossOf(operation, sinceMs, got.thrown));
    } else if (!isDeepStrictEqual(got, expected))
      this.#fail(operation, {
        kind: 'wrong',
        sinceMs,
        text: `expected ${shown(expected)}, got ${shown(got)}`,
      });
  }

  #fail(operation: Operation, mishap: Finding): never {
    this.#report(operation, mishap);
    throw new Reported();
  }

  #report({ pool, text }: Operation, mishap: Finding): void {
    const where = `${pool}.${text}, one of ${this.#strands} at once`;
    this.#examiner.report({
      event: 'mishap',
      ...mishap,
      pool,
      episode: this.#title,
      text: `${where}: ${mishap.text}`,
    });
  }
}

type Outcome<T> = { readonly value: T } | { readonly thrown: unknown };

type Finding = Omit<Mishap, 'pool'>;

const endOfStream = Symbol('the end of the stream');

async function outcomeOf<T>(run: () => T): Promise<Outcome<Awaited<T>>> {
  try {
    return { value: await run() };
  } catch (thrown) {
    return { thrown };
  }
}

function lossOf(
  { isUpload, receivedItems, isOrder, sizeBytes }: Operation,
  sinceMs: number,
  thrown: unknown,
): Finding {
  const code = codeOf(thrown);
  const uploadBytes = isUpload === true ? sizeBytes : undefined;
  return {
    kind: 'lost',
    sinceMs,
    code,
    uploadBytes,
    receivedItems,
    isOrder,
    text: `[${code}] ${String(thrown)}`,
  };
}

/** Whether the error comes in place of the handler's answer, for a reason that faults can bring about. */
function isFailure(thrown: unknown): boolean {
  const { code } = Object(thrown) as { code?: string };
  return code === 'failed' || ['timeout', 'overloaded', 'gave-up'].includes(codeOf(thrown) ?? '');
}

/** An unfinished call is judged by what has happened to its step, so only late payments have an excuse. */
function codeOf(thrown: unknown): string | undefined {
  const { code, data } = Object(thrown) as { code?: string; data?: { cause?: string } };
  return code === 'unfinished' ? (data?.cause ?? code) : code;
}

function shown(outcome: Outcome<unknown>): string {
  const short = { breakLength: Infinity, maxArrayLength: 8, maxStringLength: 80 };
  return 'value' in outcome ? inspect(outcome.value, short) : String(outcome.thrown);
}
