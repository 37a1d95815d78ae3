// Holds what a pool does against what a local object does.
import { inspect, isDeepStrictEqual } from 'node:util';
import type { Draw } from '../draw.ts';
import { nowMs } from '../events.ts';
import type { Mishap, Report } from '../events.ts';

/** What makes no progress for so long is stuck. It is several times the longest fault. */
export const patienceMs = 60_000;
/** A pool that answers nothing for so long is out of service. A machine that is merely busy still answers something. */
const outageMs = 5_000;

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
}

/** Ends a strand of an episode whose mishap has been reported, since its local object is of no use after it. */
class Reported extends Error {}

/** Runs the episodes of one client. */
export class Examiner {
  readonly report: (what: Report) => void;
  /** When an episode last made progress after it had run for long. On a busy machine, others wait behind it on their connection. */
  crowdedAtMs = -Infinity;
  /** By pool: operations that wait for it, and since when none of them has had an answer. */
  readonly #waits = new Map<string, { count: number; sinceMs: number }>();

  constructor(report: (what: Report) => void) {
    this.report = report;
  }

  async run(title: string, episode: Episode, draw: Draw): Promise<Exam> {
    const exam = new Exam(this, title);
    await exam.atOnce(1, () => episode(exam, draw));
    exam.end();
    return exam;
  }

  /** @returns a function to call when the wait is over */
  beginWait(pool: string): () => void {
    const wait = this.#waits.get(pool) ?? { count: 0, sinceMs: 0 };
    this.#waits.set(pool, wait);
    if (wait.count++ === 0) wait.sinceMs = nowMs();
    return () => {
      if (nowMs() - wait.sinceMs > outageMs) this.report({ event: 'outage', pool, sinceMs: wait.sinceMs });
      wait.count--;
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

  /** For a result that no local object can know, such as a token. */
  async answer<T>(operation: Operation, remote: () => Promise<T>): Promise<T> {
    const sinceMs = this.#begin(operation);
    const got = await this.#wait(operation, sinceMs, remote);
    return 'value' in got ? got.value : this.#lost(operation, sinceMs, got.thrown);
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
      const step = { ...operation, text: `${operation.text}, item ${count++}` };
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
    let onStuck = (): void => undefined;
    const stuck = new Promise<undefined>((resolve) => (onStuck = () => resolve(undefined)));
    let endWait: (() => void) | undefined = this.#examiner.beginWait(operation.pool);
    const onProgress = (): void => {
      if (endWait === undefined) return;
      this.#onProgress();
      endWait();
      endWait = this.#examiner.beginWait(operation.pool);
    };
    this.#waiting.add(onStuck);
    const outcome = await Promise.race([outcomeOf(() => remote(onProgress)), stuck]);
    this.#waiting.delete(onStuck);
    if (outcome !== undefined) this.#onProgress();
    endWait();
    endWait = undefined;
    return (
      outcome ?? this.#fail(operation, { kind: 'stuck', sinceMs, text: `no progress for ${patienceMs} ms` })
    );
  }

  #compare(operation: Operation, sinceMs: number, got: Outcome<unknown>, expected: Outcome<unknown>): void {
    if ('thrown' in got) {
      if (!('thrown' in expected) || codeOf(got.thrown) !== codeOf(expected.thrown))
        this.#lost(operation, sinceMs, got.thrown);
    } else if (!isDeepStrictEqual(got, expected))
      this.#fail(operation, {
        kind: 'wrong',
        sinceMs,
        text: `expected ${shown(expected)}, got ${shown(got)}`,
      });
  }

  #lost(operation: Operation, sinceMs: number, thrown: unknown): never {
    const code = codeOf(thrown);
    const uploadBytes = operation.isUpload === true ? operation.sizeBytes : undefined;
    return this.#fail(operation, {
      kind: 'lost',
      sinceMs,
      code,
      uploadBytes,
      text: `[${code}] ${String(thrown)}`,
    });
  }

  #fail({ pool, text }: Operation, mishap: Mishap): never {
    const where = `${pool}.${text}, one of ${this.#strands} at once`;
    this.#examiner.report({
      event: 'mishap',
      ...mishap,
      episode: this.#title,
      text: `${where}: ${mishap.text}`,
    });
    throw new Reported();
  }
}

type Outcome<T> = { readonly value: T } | { readonly thrown: unknown };

const endOfStream = Symbol('the end of the stream');

async function outcomeOf<T>(run: () => T): Promise<Outcome<Awaited<T>>> {
  try {
    return { value: await run() };
  } catch (thrown) {
    return { thrown };
  }
}

function codeOf(thrown: unknown): string | undefined {
  return (thrown as { code?: string } | undefined)?.code;
}

function shown(outcome: Outcome<unknown>): string {
  const short = { breakLength: Infinity, maxArrayLength: 8, maxStringLength: 80 };
  return 'value' in outcome ? inspect(outcome.value, short) : String(outcome.thrown);
}
