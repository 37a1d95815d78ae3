import { asDiagnosis } from '@rserpool/rpc-engine';
import type { Host } from '@rserpool/pool-engine';
import type { Step, StepOptions } from 'rserpool/rpc';
import { sleep } from './async-clock.ts';
import type { Books, Job } from './books.ts';
import { DrawnOptions } from './drawn-options.ts';
import { CallError, callByName, removedStep, uninterrupted } from './library.ts';
import type { Call, RemoteParts } from './library.ts';
import { Mistakes, privateText } from './mistakes.ts';
import { Interpreter, codeOf, isAbort } from './program.ts';
import type { Account, Drift, Effects, Program } from './program.ts';
import { RunRules } from './run-rules.ts';
import { StepWork } from './step-work.ts';
import type { StepSite } from './stop-rules.ts';
import type { Delivery } from './tries.ts';

export interface Server {
  readonly name: string;
  readonly books: Books;
  readonly host: Host;
  readonly bank: RemoteParts;
  /** It has another field, has added some steps and removed others, and sends the bank another input. */
  readonly isNewer: boolean;
  readonly usesOptions: boolean;
}

/** A right handler may be this much slower in one run than in another. */
const maxLatenessMs = 1_500;

export function debit(books: Books, key: string, job: Job, name: string, cents: number): number {
  if (cents === 0) throw new CallError('declined', name);
  books.charge(key, job, name, cents);
  return cents;
}

/** One run of a handler: does what its program says with the library's steps. */
export class StepsOfRun implements Effects {
  readonly #server: Server;
  readonly #call: Call;
  readonly #delivery: Delivery;
  readonly #job: Job;
  readonly #mistakes: Mistakes;
  readonly #rules: RunRules;
  /** Those that it has entered, outer ones first. */
  readonly #groups: string[] = [];
  #hasBeenLate = false;

  constructor(server: Server, call: Call) {
    const { books, name, isNewer } = server;
    const delivery = books.delivery(call.meta['delivery']);
    if (delivery === undefined) throw new RangeError('the call names no delivery');
    this.#server = server;
    this.#call = call;
    this.#delivery = delivery;
    this.#job = delivery.of.job;
    this.#mistakes = new Mistakes(books, this.#job);
    this.#rules = new RunRules(server, delivery);
    books.count('runs');
    books.trace?.(`job ${this.#job.id}: runs at ${name}${isNewer ? ', which is newer' : ''}`);
    delivery.of.onPoint('start');
  }

  async result(program: Program, account: Account): Promise<number> {
    const { books, usesOptions } = this.#server;
    try {
      const result = await new Interpreter(this, account).result(program);
      if (usesOptions && books.isDisturbed && books.draw.chance(0.1))
        throw asDiagnosis(new TypeError(`bug ${books.count('bugs')}`));
      this.#mistakes.afterSteps();
      return result;
    } catch (thrown) {
      throw this.#labelled(thrown);
    } finally {
      this.#rules.onEnd();
    }
  }

  async *items(program: Program, account: Account): AsyncGenerator<number> {
    try {
      for await (const item of new Interpreter(this, account).items(program)) {
        this.#rules.onYield();
        let isResumed = false;
        try {
          yield item;
          isResumed = true;
        } finally {
          if (!isResumed) this.#rules.onLeaving('yield');
        }
      }
      this.#mistakes.afterSteps();
    } catch (thrown) {
      throw this.#labelled(thrown);
    } finally {
      this.#rules.onEnd();
      // Cleanup that is slow enough to overlap with the next run. None of it may have an effect.
      if (this.#rules.isDiscarded) {
        await sleep(this.#server.host, this.#server.books.draw.oneOf(0, 1_010));
        account.total = -1;
        await this.quote('late');
      }
    }
  }

  quote(name: string, workMs = 0): Promise<number> {
    return this.#quote(this.#siteOf(name, 'step'), workMs);
  }

  /** Its failures are planned, so it has neither drawn options nor mistakes. */
  async flakyQuote(name: string): Promise<number> {
    const { books } = this.#server;
    const site = this.#siteOf(name, 'step');
    const retries = books.draw.integer(0, 2);
    const onStart = this.#rules.reach(site);
    let failures = 0;
    const attempt = async (step: Step): Promise<number> => {
      onStart(undefined);
      const work = new StepWork(this.#server, this.#delivery, site, step);
      await work.takeTime();
      if (books.draw.chance(0.35)) return work.end(books.count('prices'));
      if (failures++ < retries) this.#delivery.of.onPoint('backoff');
      else work.end(this.#job.exhaustedSteps.add(name));
      throw new Error(`${privateText}: no quote`);
    };
    const options = { retries, retryDelayMs: 20, whenExhausted: 'throw' } as const;
    try {
      return await this.#rules.awaitOutcome(site, this.#call.step(name, attempt, options), 'step-failed');
    } catch (thrown) {
      if (codeOf(thrown) === 'step-failed' && !this.#job.exhaustedSteps.has(name))
        books.violation('fallbacks-follow-the-last-retry', this.#job, `'${name}' has failed`);
      throw thrown;
    }
  }

  async charge(name: string, cents: number, isCleanup = false): Promise<number> {
    const { books, bank, isNewer } = this.#server;
    const optional = (suffix: string): StepSite => {
      this.#job.optionalSteps.add(name + suffix);
      return this.#siteOf(name + suffix, 'step', isCleanup);
    };
    if (isNewer && cents % 3 === 0) await this.#quote(optional(' audit'), 0, { added: true });
    if (cents % 7 === 1) {
      const site = optional(' legacy');
      if (isNewer) removedStep(this.#call, site.name);
      else await this.#quote(site, 0);
    }
    return this.#step(this.#siteOf(name, 'step', isCleanup), async (step) => {
      if (cents % 2 === name.length % 2) return debit(books, step.key, this.#job, name, cents);
      const meta = { job: this.#job.id, name };
      return Number(await callByName(bank, 'charge', { cents, isNewer }, { parent: step, meta }));
    });
  }

  async *stream(name: string, kind: 'model' | 'list', length: number): AsyncGenerator<number> {
    const [server, delivery, mistakes] = [this.#server, this.#delivery, this.#mistakes];
    const site = this.#siteOf(name, 'source');
    const onStart = this.#rules.reach(site);
    const drawn = this.#drawOptions(name);
    const parts = this.#call.stream(
      name,
      async function* (step) {
        onStart(drawn);
        const work = new StepWork(server, delivery, site, step);
        try {
          for (let at = kind === 'model' ? step.parts.length : 0; at < length; at++) {
            await work.takeTimeOrFail();
            yield kind === 'model' ? mistakes.partOf(name, server.books.count('words')) : at;
          }
        } finally {
          work.end(undefined);
        }
      },
      drawn?.options,
    );
    let count = 0;
    try {
      for await (const part of parts) {
        this.#rules.onOutcome(name, ++count);
        if (kind === 'model') mistakes.onWord(name, part as number);
        yield part as number;
      }
    } catch (thrown) {
      if (isAbort(thrown)) this.#rules.onLeaving('source');
      throw thrown;
    }
  }

  async group(name: string, steps: () => Promise<unknown>): Promise<unknown> {
    this.#groups.push(name);
    const watched = async (): Promise<void> => {
      try {
        await steps();
      } catch (thrown) {
        if (!isAbort(thrown)) this.#job.endedGroups.add(name);
        throw thrown;
      }
      this.#job.endedGroups.add(name);
    };
    return uninterrupted(this.#call, watched);
  }

  pause(ms: number): Promise<void> {
    const { books, host } = this.#server;
    const isLate = !this.#hasBeenLate && books.draw.chance(0.05);
    this.#hasBeenLate ||= isLate;
    this.#delivery.of.onPoint('pause');
    return sleep(host, ms + books.draw.between(0, isLate ? maxLatenessMs : 10));
  }

  drifts(name: string, { by }: Drift): boolean {
    const { books, isNewer } = this.#server;
    const job = this.#job;
    const isChanged = by === 'version' ? isNewer : books.draw.chance(0.4);
    if (job.drifts.get(name) === !isChanged) {
      job.hasDiverged = true;
      books.count('diverged runs');
    } else job.drifts.set(name, isChanged);
    return isChanged;
  }

  #siteOf(name: string, kind: StepSite['kind'], isCleanup = false): StepSite {
    const group = this.#groups.find((outer) => name.startsWith(`${outer}/`));
    return { name, kind, group, role: group !== undefined ? 'grouped' : isCleanup ? 'cleanup' : 'ordinary' };
  }

  #quote(site: StepSite, workMs: number, options?: StepOptions): Promise<number> {
    const { books, host } = this.#server;
    const act = async (): Promise<number> => {
      if (workMs > 0) await sleep(host, workMs);
      return books.count('prices');
    };
    return this.#step(site, act, options, workMs > 0);
  }

  async #step(
    site: StepSite,
    act: (step: Step) => Promise<number>,
    options?: StepOptions,
    isLong = false,
  ): Promise<number> {
    const { name } = site;
    const onStart = this.#rules.reach(site);
    const drawn = this.#drawOptions(name, isLong);
    const attempt = async (step: Step): Promise<unknown> => {
      onStart(drawn);
      const work = new StepWork(this.#server, this.#delivery, site, step);
      const withMistakes = (): Promise<unknown> =>
        this.#mistakes.attempt(this.#call, name, async () => {
          await work.takeTimeOrFail();
          const value = await act(step);
          await work.takeTimeOrFail();
          return value;
        });
      try {
        return work.end(await (drawn?.disturb(step, withMistakes) ?? withMistakes()));
      } catch (thrown) {
        if (codeOf(thrown) === 'declined') work.end(undefined);
        else this.#delivery.of.onPoint('backoff');
        work.onFailure();
        throw thrown;
      }
    };
    try {
      const outcome = this.#call.step(name, attempt, { ...drawn?.options, ...options });
      const result = await this.#rules.awaitOutcome(site, outcome, 'declined');
      this.#mistakes.onOutcome(name);
      return result as number;
    } catch (thrown) {
      if (codeOf(thrown) === 'declined') this.#mistakes.onOutcome(name);
      throw thrown;
    }
  }

  /** Before the first step, any exception finishes a call. */
  #labelled(thrown: unknown): unknown {
    return this.#rules.hasReachedSteps ? this.#mistakes.labelled(thrown) : thrown;
  }

  #drawOptions(name: string, isLong = false): DrawnOptions | undefined {
    const { books, host, usesOptions } = this.#server;
    return usesOptions ? new DrawnOptions(books, host, this.#job, name, isLong) : undefined;
  }
}
