import type { CallError } from 'rserpool/rpc';
import { passingCodes } from './customer.ts';
import type { Customer } from './customer.ts';
import { listed, runLocally } from './local-run.ts';
import type { Ending, Leaving } from './local-run.ts';
import { keepsKeys, privateText } from './mistakes.ts';
import { codeOf } from './program.ts';
import type { Program } from './program.ts';

const keylessRejection = "a call with steps needs a session, a 'key' or a 'parent'";
/** The messages with which a server rejects a step. Each begins with the step's name. */
const stepRejection =
  /step '([^']*)'(?: starts inside|: its error cannot be recorded|: (?:result|value|part)\b)/;

/** Repeats a call with steps until it has ended, and compares what has come of it with a local run. */
export class StepJob {
  readonly #customer: Customer;
  readonly #program: Program;
  readonly #isStream: boolean;
  readonly #key: string | undefined;
  /** The reader leaves its loop after so many items. */
  readonly #wanted: number;
  /** Where a reader has left, in any try. */
  readonly #departures: { readonly items: number; readonly hasAsked: boolean }[] = [];
  /** The most that any try has got. */
  readonly #values: number[] = [];
  /** The last reader has left before its client knew of any step. It waits for no end, and so hears of no failure. */
  #hasLeftEarly = false;

  constructor(customer: Customer, program: Program, isStream: boolean) {
    const { draw } = customer.books;
    this.#customer = customer;
    this.#program = program;
    this.#isStream = isStream;
    const { job, hasState } = customer;
    job.isKeyless = !hasState && draw.chance(0.25);
    this.#key = (hasState ? draw.chance(0.3) : !job.isKeyless) ? job.id : undefined;
    this.#wanted = draw.chance(0.4) ? draw.small(1, 12, 3) : Infinity;
  }

  async run(): Promise<void> {
    const customer = this.#customer;
    const { books, job } = customer;
    for (;;) {
      let code;
      let isStuck = false;
      try {
        await this.#try();
      } catch (thrown) {
        customer.trace(`${codeOf(thrown)}: ${String(thrown)}`);
        if (String(thrown).includes(keylessRejection)) {
          this.#auditKeylessRejection();
          return;
        }
        this.#checkRules(thrown as CallError);
        code = this.#isStream && codeOf(thrown) === 'aborted' ? undefined : codeOf(thrown);
        isStuck = !passingCodes.includes(codeOf(thrown)) && this.#saysUnfinished(thrown as CallError);
      }
      if (this.#hasLeftEarly) {
        while (job.lastCall?.phase !== 'ended') await customer.pause(50);
        if (job.isUnfinished) {
          books.count('unfinishedUnnoticed');
          code = 'unfinished';
          isStuck ||= job.hasKeptKeys;
        }
      }
      if (isStuck && books.draw.chance(0.2)) return this.#abandon();
      if (!isStuck && !passingCodes.includes(code)) return this.#audit(code);
      if (job.isKeyless) return this.#abandon(); // a repetition would have other keys
      books.count('repeatedCalls');
      if (books.draw.chance(0.5)) await customer.pause(100);
      if (!customer.hasState) continue;
      if (books.draw.chance(0.3)) await this.#meddle();
      if (books.draw.chance(0.3)) customer.resume(await customer.save());
      if (job.hasStartedSteps && books.draw.chance(0.05)) return this.#abandon();
    }
  }

  /** A call that has begun its steps continues anywhere, so a rejected one has had none. */
  #auditKeylessRejection(): void {
    const { books, job } = this.#customer;
    books.count('rejected without a key');
    job.isAudited = true;
    if (!job.isKeyless || job.hasStartedSteps)
      books.violation('rejections-have-a-cause', job, 'it was rejected for lack of a key');
  }

  /** Compares an error with what the handler has done wrong. */
  #checkRules({ message, unfinished }: CallError): void {
    const { books, job } = this.#customer;
    if (message.includes(`${privateText}: `)) books.violation('exceptions-stay-at-the-server', job, message);
    if (message.includes(keepsKeys) && unfinished !== true)
      books.violation('exceptions-keep-the-keys', job, message);
    const step = stepRejection.exec(message)?.[1];
    if (step === undefined) return;
    books.count('rejected steps');
    if (!job.rejectedSteps.has(step)) books.violation('rejections-have-a-cause', job, message);
  }

  /** Only an exception other than a CallError, an expired key or a step of the newer version may leave a call unfinished with such an error. */
  #saysUnfinished({ code, message, unfinished }: CallError): boolean {
    const { books, job } = this.#customer;
    if (unfinished !== true) return false;
    books.count(`unfinished by ${code}`);
    const hasCause =
      /^bug |'keyTtlMs'/.test(message) ||
      message.includes(keepsKeys) ||
      job.runs.some((reached) => [...reached].some((name) => name.endsWith(' audit')));
    if (!hasCause) books.violation('deliberate-errors-finish', job, message);
    return true;
  }

  async #abandon(): Promise<void> {
    const customer = this.#customer;
    const { books, job } = customer;
    books.count('abandoned');
    if (!customer.hasState) return;
    await customer.save(true);
    books.expect('unfinished-calls-change-nothing', job, await customer.view(), customer.total);
  }

  async #try(): Promise<void> {
    const customer = this.#customer;
    const { books, job } = customer;
    const stop = new AbortController();
    const options = { ...customer.drawTimeout(), key: this.#key, signal: stop.signal };
    let [items, hasAsked] = [0, true];
    this.#hasLeftEarly = false;
    const leave = (): void => {
      customer.trace(`leaves after ${items} items${hasAsked ? ', and has asked for more' : ''}`);
      books.count('departures');
      job.hasLeft = true;
      this.#hasLeftEarly ||= job.holder !== job.lastCall && job.lastCall?.journal === undefined;
      this.#departures.push({ items, hasAsked });
      // Steps may have run for the reader of an earlier try, who came further.
      for (let read = items; read < job.asked; read++) this.#departures.push({ items: read, hasAsked: true });
    };
    const abort = (): void => {
      if (this.#isStream) leave();
      stop.abort();
    };
    const timer =
      books.isDisturbed && books.draw.chance(0.25)
        ? books.world.clock.setTimer(books.draw.exponential(200), abort)
        : undefined;
    try {
      const answer = customer.call(this.#isStream ? 'chat' : 'order', this.#program, options);
      if (!this.#isStream) {
        await this.#awaitResult(answer);
        return;
      }
      for await (const item of answer) {
        customer.trace(`reads ${String(item)}`);
        books.expect('items-never-change', job, item, (this.#values[items++] ??= Number(item)));
        hasAsked = false;
        if (books.draw.chance(0.4)) await customer.pause(50);
        // Unless a reader leaves, the call cannot end before this one asks for more.
        if (timer === undefined && !job.hasLeft && books.draw.chance(0.1)) await this.#meddle();
        if (items === this.#wanted) {
          leave();
          break;
        }
        hasAsked = true;
        if (!stop.signal.aborted) job.asked = Math.max(job.asked, items + 1);
      }
    } finally {
      timer?.cancel();
    }
  }

  /** A call that is made behind it sees what it has committed. */
  async #awaitResult(answer: Promise<unknown>): Promise<void> {
    const customer = this.#customer;
    const { books, job } = customer;
    const behind = books.draw.chance(0.3) ? customer.view() : undefined;
    this.#values.push(Number(await answer.finally(() => behind)));
    if (behind !== undefined) books.expect('calls-take-turns', job, await behind, await customer.view());
  }

  /** Beside an unfinished call, others only read. */
  async #meddle(): Promise<void> {
    const customer = this.#customer;
    const { books, job, total, hasState } = customer;
    if (!hasState || !job.hasStartedSteps) return;
    books.expect('unfinished-calls-change-nothing', job, await customer.view(), total);
    books.expect(
      'unfinished-calls-keep-the-state',
      job,
      await customer.ask('add').catch(codeOf),
      'unfinished',
      'gave-up',
    );
  }

  async #audit(code: string | undefined): Promise<void> {
    const customer = this.#customer;
    const { books, job, hasState } = customer;
    if (job.isUnfinished)
      books.violation('callers-know-of-unfinished-calls', job, `it ended with ${code ?? 'no error'}`);
    const started = [...job.startedSteps];
    if (code !== undefined && !job.runs.some((reached) => started.every((name) => reached.has(name))))
      books.violation(
        'errors-keep-started-steps',
        job,
        'a run that skipped a started step has finished the call',
      );
    job.isAudited = true;
    const total = await customer.view();
    const got: Ending = { values: this.#values, code, total, charges: listed(job.charges) };
    const allowed: Ending[] = [];
    for (const leaving of this.#leavings()) {
      const local = await runLocally(job, this.#program, customer.total, leaving);
      const values = [...local.values, ...this.#values.slice(leaving?.items ?? Infinity)];
      allowed.push({ ...local, values, ...(!hasState && { total }), ...(this.#hasLeftEarly && { code }) });
    }
    if (this.#hasLeftEarly && !job.hasStartedSteps)
      allowed.push({ ...got, total: customer.total, charges: [] });
    books.expect('same-as-a-local-run', job, got, ...allowed);
    customer.total = total;
  }

  /** Each may have come too late, or have been lost with its try. */
  #leavings(): (Leaving | undefined)[] {
    if (!this.#isStream) return [undefined];
    const { held } = this.#customer.job;
    const stop = held.findIndex(({ kind }) => kind === 'stop');
    const leavings = this.#departures.map(({ items, hasAsked }) => {
      const index = held.findLastIndex(
        ({ kind, text }, at) => at < stop && kind === 'reached' && Number(text) === items,
      );
      return (hasAsked && index >= 0) || items === 0 ? { items, index } : { items };
    });
    // Before its first step a stream is a plain generator, whose `return` waits behind a `next`.
    if (held.length === 0)
      for (const { items, hasAsked } of this.#departures) if (hasAsked) leavings.push({ items, index: 0 });
    return stop < 0 ? [...leavings, { items: Infinity }] : leavings;
  }
}
