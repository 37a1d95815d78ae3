// The handlers that the servers of a world have.
import { asDiagnosis } from '@rserpool/rpc-engine';
import type { Host } from '@rserpool/pool-engine';
import type { Step } from 'rserpool/rpc';
import { sleep } from './async-clock.ts';
import type { Books, Job } from './books.ts';
import { DrawnOptions } from './drawn-options.ts';
import { CallError, callByName } from './library.ts';
import type { Call, CallOptions, RemoteParts } from './library.ts';
import { Mistakes, privateText } from './mistakes.ts';
import { Interpreter, isAbort } from './program.ts';
import type { Account, Effects, Program } from './program.ts';

export interface Server {
  readonly name: string;
  readonly books: Books;
  readonly host: Host;
  readonly bank: RemoteParts;
  /** It has another field, a step in front of some others, and sends the bank another input. */
  readonly isNewer: boolean;
  readonly usesOptions: boolean;
  readonly demandsNoKey: boolean;
}

function debit(books: Books, key: string, job: Job, name: string, cents: number): number {
  if (cents === 0) throw new CallError('declined', name);
  books.charge(key, job, name, cents);
  return cents;
}

/** The purpose of a charge travels as meta, so that it has no part in the key. */
export function bankOf(books: Books): object {
  return {
    charge: ({ cents }: { cents: number }, call: Call) =>
      debit(books, call.key, books.job(call.meta['job']), String(call.meta['name']), cents),
  };
}

export function shopObject(server: Server): object {
  return {
    order: (program: Program, call: Call) => new StepsOfRun(server, call).result(program, { total: 0 }),
    chat: (program: Program, call: Call) => new StepsOfRun(server, call).items(program, { total: 0 }),
  };
}

export function shopClass(server: Server): object {
  const { books, host, bank } = server;
  const work = (): Promise<void> => sleep(host, books.draw.exponential(40));
  class Shop {
    total = 0;
    rate = 1;

    view(): number {
      return this.total;
    }

    add(): number {
      return ++this.total;
    }

    order(program: Program, call: Call): Promise<number> {
      return new StepsOfRun(server, call).result(program, this);
    }

    async *chat(program: Program, call: Call): AsyncGenerator<number> {
      yield* new StepsOfRun(server, call).items(program, this);
    }

    // The others have no steps.

    async tip(_: unknown, call: Call): Promise<void> {
      await callByName(bank, 'charge', { cents: 1 }, { key: call.key, meta: { ...call.meta, name: 'tip' } });
      await work();
    }

    setRate(rate: number): void {
      this.rate = rate;
    }

    /** If the rate has changed meanwhile, a second run would bill the first items at the wrong one, so it has to fail. */
    async *meter(count: number): AsyncGenerator<number> {
      for (let item = 0; item < count; item++) {
        await work();
        this.total += this.rate;
        yield item;
      }
    }

    async *skip(count: number, call: Call): AsyncGenerator<number> {
      for (let item = call.received; item < count; item++) {
        await work();
        yield item;
      }
    }
  }
  class NewerShop extends Shop {
    currency = 'EUR';
  }
  return server.isNewer ? NewerShop : Shop;
}

/** The steps of one run of a handler. Each checks that it may start. */
class StepsOfRun implements Effects {
  readonly #server: Server;
  readonly #call: Call;
  readonly #job: Job;
  readonly #mistakes: Mistakes;
  /** The last outcome that the handler has got, and the how-manieth of its step that was. */
  #last = { name: '', count: 0 };
  #items = 0;
  readonly #reached = new Set<string>();
  #isDiscarded = false;

  constructor(server: Server, call: Call) {
    this.#server = server;
    this.#call = call;
    this.#job = server.books.job(call.meta['job']);
    this.#mistakes = new Mistakes(server.books, this.#job);
    this.#job.runs.push(this.#reached);
    server.books.count('runs');
    server.books.trace?.(
      `job ${this.#job.id}: runs at ${server.name}${server.isNewer ? ', which is newer' : ''}`,
    );
  }

  async result(program: Program, account: Account): Promise<number> {
    const { books, usesOptions } = this.#server;
    const release = this.#acquire();
    try {
      const result = await new Interpreter(this, account).result(program);
      if (usesOptions && books.isDisturbed && books.draw.chance(0.1))
        throw asDiagnosis(new TypeError(`bug ${books.count('bugs')}`));
      this.#mistakes.afterSteps();
      return result;
    } catch (thrown) {
      throw this.#labelled(thrown);
    } finally {
      release();
    }
  }

  async *items(program: Program, account: Account): AsyncGenerator<number> {
    const release = this.#acquire();
    try {
      for await (const item of new Interpreter(this, account).items(program)) {
        this.#items++;
        yield item;
      }
      this.#mistakes.afterSteps();
    } catch (thrown) {
      throw this.#labelled(thrown);
    } finally {
      release();
      // Cleanup that is slow enough to overlap with the next run. None of it may have an effect.
      if (this.#isDiscarded) {
        await sleep(this.#server.host, this.#server.books.draw.oneOf(0, 1_010));
        account.total = -1;
        await this.quote('late');
      }
    }
  }

  quote(name: string): Promise<number> {
    return this.#step(name, () => this.#server.books.count('prices'));
  }

  async charge(name: string, cents: number): Promise<number> {
    const { books, bank, isNewer } = this.#server;
    if (isNewer && cents % 3 === 0) await this.quote(`${name} audit`);
    return this.#step(name, async (step) => {
      if (cents % 2 === name.length % 2) return debit(books, step.key, this.#job, name, cents);
      const meta = { job: this.#job.id, name };
      return Number(await callByName(bank, 'charge', { cents, isNewer }, { parent: step, meta }));
    });
  }

  async *stream(name: string, kind: 'model' | 'list', length: number): AsyncGenerator<number> {
    const { books } = this.#server;
    const onStart = this.#reach(name);
    const work = this.#work.bind(this);
    const mistakes = this.#mistakes;
    const drawn = this.#drawOptions(name);
    const parts = this.#call.stream(
      name,
      async function* (step) {
        onStart(drawn);
        for (let at = kind === 'model' ? step.parts.length : 0; at < length; at++) {
          await work(step);
          yield kind === 'model' ? mistakes.partOf(name, books.count('words')) : at;
        }
      },
      drawn?.options,
    );
    let count = 0;
    for await (const part of parts) {
      this.#last = { name, count: ++count };
      if (kind === 'model') mistakes.onWord(name, part as number);
      yield part as number;
    }
  }

  async #step(
    name: string,
    act: (step: NonNullable<CallOptions['parent']>) => number | Promise<number>,
  ): Promise<number> {
    const onStart = this.#reach(name);
    const drawn = this.#drawOptions(name);
    const attempt = async (step: Step): Promise<unknown> =>
      this.#mistakes.attempt(this.#call, name, async () => {
        await this.#work(step);
        const value = await act(step);
        await this.#work(step);
        return value;
      });
    try {
      const result = await this.#call.step(
        name,
        (step) => {
          onStart(drawn);
          this.#job.startedSteps.add(name);
          return drawn?.disturb(step, () => attempt(step)) ?? attempt(step);
        },
        drawn?.options,
      );
      this.#mistakes.onOutcome(name);
      return result as number;
    } catch (thrown) {
      if (isAbort(thrown)) this.#isDiscarded = true;
      else if (thrown instanceof CallError && thrown.code === 'declined') this.#mistakes.onOutcome(name);
      else this.#server.books.violation('handlers-catch-only-verdicts', this.#job, String(thrown));
      throw thrown;
    } finally {
      this.#last = { name, count: 1 };
    }
  }

  /** Before the first step, any exception finishes a call. */
  #labelled(thrown: unknown): unknown {
    return this.#reached.size > 0 ? this.#mistakes.labelled(thrown) : thrown;
  }

  #drawOptions(name: string): DrawnOptions | undefined {
    const { books, host, usesOptions } = this.#server;
    return usesOptions ? new DrawnOptions(books, host, this.#job, name) : undefined;
  }

  /** @returns what the run calls in its `finally` */
  #acquire(): () => void {
    const { books, host } = this.#server;
    const run = { job: this.#job, host };
    books.openRuns.add(run);
    return () => books.openRuns.delete(run);
  }

  /** @returns what the step's function calls first */
  #reach(name: string): (drawn: DrawnOptions | undefined) => void {
    const { books } = this.#server;
    const [job, last, items] = [this.#job, this.#last, this.#items];
    this.#reached.add(name);
    job.mayLackKey ||= this.#server.demandsNoKey;
    return (drawn) => {
      drawn?.onAttempt(Number(this.#call.meta['held']));
      if (job.isKeyless && !job.mayLackKey)
        books.violation('steps-need-a-key', job, `'${name}' starts without a session or a key`);
      if (this.#isDiscarded) books.violation('discarded-runs-start-no-step', job, `'${name}' starts`);
      books.count('steps');
      job.hasStartedSteps = true;
      books.trace?.(`job ${job.id}: ${this.#server.name} starts '${name}'`);
      // A server that was frozen cannot know what its client has got since.
      if (job.outcomesOf(name, Number(this.#call.meta['held'])).some(({ kind }) => kind !== 'part'))
        books.violation('recorded-steps-never-run', job, `'${name}' runs again`);
      if (job.outcomesOf(last.name).length < last.count)
        books.violation(
          'steps-wait-for-the-journal',
          job,
          `'${name}' starts, and the client lacks '${last.name}'`,
        );
      if (items > 0 && job.asked <= items && !job.hasLeft)
        books.violation('steps-wait-for-the-reader', job, `'${name}' starts behind item ${items}`);
    };
  }

  /** Takes time, and sometimes heeds the signal or fails. */
  async #work(step: { readonly signal: AbortSignal }): Promise<void> {
    const { books, host } = this.#server;
    const { draw } = books;
    if (draw.chance(0.6)) await sleep(host, draw.between(0, draw.chance(0.02) ? 1_000 : 60));
    if (draw.chance(0.2)) step.signal.throwIfAborted();
    if (books.isDisturbed && draw.chance(0.01)) throw new Error(`${privateText}: connection reset`);
  }
}
