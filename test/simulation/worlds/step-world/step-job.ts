import type { CallError } from 'rserpool/rpc';
import { auditSteps, compareWithLocalRun } from './audit.ts';
import { passingCodes } from './customer.ts';
import type { Customer } from './customer.ts';
import type { DrawnProgram } from './draw-program.ts';
import { keepsKeys, privateText } from './mistakes.ts';
import { codeOf } from './program.ts';
import { StepTry } from './step-try.ts';
import type { Order } from './step-try.ts';
import { expectDuplicate } from './stepless-jobs.ts';

const keylessRejection = "a call with steps needs a session, a 'key' or a 'parent'";
/** The messages with which a server rejects a step. Each begins with the step's name. */
const stepRejection =
  /step '([^']*)'(?: starts inside|: its error cannot be recorded|: (?:result|value|part)\b)/;

/** Repeats a call with steps until it has finished or is abandoned, and checks what has come of it. */
export class StepJob {
  readonly #customer: Customer;
  readonly #order: Order;

  constructor(customer: Customer, drawn: DrawnProgram) {
    const { books, job, hasState } = customer;
    job.isKeyless = !hasState && books.draw.chance(0.25);
    const key = (hasState ? books.draw.chance(0.3) : !job.isKeyless) ? job.id : undefined;
    this.#customer = customer;
    this.#order = { ...drawn, key, values: [] };
  }

  async run(): Promise<void> {
    const customer = this.#customer;
    const { books, job } = customer;
    for (;;) {
      const attempt = new StepTry(customer, this.#order);
      const error = await attempt.run(() => this.#meddle());
      if (error?.message.includes(keylessRejection) === true) {
        this.#auditKeylessRejection();
        return;
      }
      if (error !== undefined) this.#checkRules(error);
      const isCleanStop = this.#order.isStream && error?.code === 'aborted' && error.unfinished !== true;
      let code = isCleanStop || error === undefined ? undefined : codeOf(error);
      let isStuck = error !== undefined && !passingCodes.includes(error.code) && this.#saysUnfinished(error);
      if (attempt.hasLeftEarly) {
        while (job.lastCall?.phase !== 'ended') await customer.pause(50);
        if (job.isUnfinished) {
          books.count('unfinishedUnnoticed');
          code = 'unfinished';
          isStuck ||= job.hasKeptKeys;
        }
      }
      if (!isStuck && !passingCodes.includes(code)) return this.#audit(code, attempt.hasLeftEarly);
      if (attempt.hasAbandoned || (isStuck && books.draw.chance(job.hasDiverged ? 0.5 : 0.2)))
        return this.#abandon();
      if (job.isKeyless) return this.#abandon(); // a repetition would have other keys
      books.count('repeatedCalls');
      if (books.draw.chance(0.5)) await customer.pause(100);
      if (!customer.hasState) continue;
      if (books.draw.chance(0.3)) await this.#meddle();
      if (books.draw.chance(0.3)) customer.resume(await customer.save());
      if (job.hasStartedSteps && books.draw.chance(0.05)) return this.#abandon();
    }
  }

  /** The rejection comes before the first step. */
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

  /** Only an exception other than a CallError, an expired key or a diverged run may leave a call unfinished with such an error. */
  #saysUnfinished({ code, message, unfinished }: CallError): boolean {
    const { books, job } = this.#customer;
    if (unfinished !== true) return false;
    books.count(`unfinished by ${code}`);
    if (/^bug |'keyTtlMs'/.test(message) || message.includes(keepsKeys)) return true;
    if (code !== 'reconciliation-required' && !job.hasDiverged)
      books.violation('deliberate-errors-finish', job, message);
    else if (job.hasDiverged) books.count('halts for divergence');
    else books.violation('right-handlers-never-halt', job, message);
    return true;
  }

  async #abandon(): Promise<void> {
    const customer = this.#customer;
    const { books, job } = customer;
    books.count('abandoned');
    if (!customer.hasState) return;
    await customer.save(true);
    job.isAbandoned = true;
    books.expect('unfinished-calls-change-nothing', job, await customer.view(), customer.total);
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

  async #audit(code: string | undefined, hasLeftEarly: boolean): Promise<void> {
    const customer = this.#customer;
    const { books, job, hasState } = customer;
    const { program, isStream, key, values } = this.#order;
    if (job.isUnfinished)
      books.violation('callers-know-of-unfinished-calls', job, `it ended with ${code ?? 'no error'}`);
    auditSteps(books, job, code);
    const totals = hasState ? { before: customer.total, after: await customer.view() } : undefined;
    await compareWithLocalRun(books, job, this.#order, { code, values, totals, hasLeftEarly });
    customer.total = totals?.after ?? 0;
    if (!hasState || key === undefined || !job.hasStartedSteps || books.draw.chance(0.5)) return;
    const isComplete = code === undefined && job.stopIndex < 0;
    if (!isComplete && totals?.before === totals?.after && !job.mayHaveCompensated) return; // its key stays usable
    await expectDuplicate(customer, async () => {
      const answer = customer.call(isStream ? 'chat' : 'order', program, { key });
      return isStream ? answer[Symbol.asyncIterator]().next() : answer;
    });
  }
}
