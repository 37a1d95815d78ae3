import type { Host } from '@rserpool/pool-engine';
import type { Books, Job, OpenRun, Run } from './books.ts';
import type { DrawnOptions } from './drawn-options.ts';
import { CallError } from './library.ts';
import { isAbort } from './program.ts';
import { checkStartAfterStop } from './stop-rules.ts';
import type { StepSite } from './stop-rules.ts';
import type { Delivery } from './tries.ts';

interface RunningServer {
  readonly name: string;
  readonly books: Books;
  readonly host: Host;
}

/** Follows one run of a handler, and checks that each of its steps may start. */
export class RunRules {
  readonly #server: RunningServer;
  readonly #delivery: Delivery;
  readonly #job: Job;
  readonly #run: Run = { reached: new Set(), hasEnded: false };
  readonly #openRun: OpenRun;
  /** `leaving`: the handler has been ended at a `yield` or a source, for a clean stop or because it is discarded. */
  #phase: 'running' | 'leaving' | 'discarded' = 'running';
  /** The last outcome that the handler has got, and the how-manieth of its step that was. */
  #last = { name: '', count: 0 };
  #items = 0;
  /** The library then cannot tell the steps of other branches from cleanup. */
  #hasLeftBySource = false;

  constructor(server: RunningServer, delivery: Delivery) {
    this.#server = server;
    this.#delivery = delivery;
    this.#job = delivery.of.job;
    this.#openRun = { job: this.#job, host: server.host, startMs: server.books.world.clock.nowMs };
    this.#job.runs.push(this.#run);
    server.books.openRuns.add(this.#openRun);
  }

  get isDiscarded(): boolean {
    return this.#phase === 'discarded';
  }

  get hasReachedSteps(): boolean {
    return this.#run.reached.size > 0;
  }

  onYield(): void {
    this.#items++;
  }

  onLeaving(by: 'yield' | 'source'): void {
    if (this.#phase !== 'running') return;
    this.#phase = 'leaving';
    this.#hasLeftBySource = by === 'source';
  }

  /** The handler's outermost `finally` runs. */
  onEnd(): void {
    this.#server.books.openRuns.delete(this.#openRun);
    this.#run.hasEnded = !this.isDiscarded;
    this.#delivery.of.onPoint('end');
  }

  onOutcome(name: string, count: number): void {
    this.#last = { name, count };
  }

  /** @param code of the only error that the step may record */
  async awaitOutcome<T>({ name, role }: StepSite, outcome: Promise<T>, code: string): Promise<T> {
    try {
      const result = await outcome;
      this.onOutcome(name, 1);
      return result;
    } catch (thrown) {
      if (thrown instanceof CallError && thrown.code === code) this.onOutcome(name, 1);
      else if (!isAbort(thrown))
        this.#server.books.violation('handlers-catch-only-verdicts', this.#job, String(thrown));
      // A clean stop also rejects the steps of other branches.
      else if (this.#phase === 'running' || role === 'cleanup') this.#phase = 'discarded';
      throw thrown;
    }
  }

  /** @returns what each attempt calls first */
  reach(site: StepSite): (drawn: DrawnOptions | undefined) => void {
    const { books } = this.#server;
    const [job, delivery, last, items] = [this.#job, this.#delivery, this.#last, this.#items];
    const { name, kind, role, group } = site;
    const isCleanup = role === 'cleanup' || this.#hasLeftBySource;
    this.#run.reached.add(name);
    if (!delivery.isCancelled) delivery.calledInTime.set(name, { kind, items });
    if (this.#unreached.length === 0)
      for (const called of this.#run.reached) delivery.calledOnTrack.add(called);
    if (job.outcomesOf(name).length === 0) delivery.of.onPoint('confirmation');
    return (drawn) => {
      books.count('steps');
      books.trace?.(`job ${job.id}: ${this.#server.name} starts '${name}'`);
      drawn?.onAttempt(delivery.heldEntries);
      if (job.isKeyless)
        books.violation('steps-need-a-key', job, `'${name}' starts without a session or a key`);
      if (this.isDiscarded) books.violation('discarded-runs-start-no-step', job, `'${name}' starts`);
      // A server that was frozen cannot know what its client has got since.
      if (job.outcomesOf(name, delivery.heldEntries).some((entry) => entry.kind !== 'part'))
        books.violation('recorded-steps-never-run', job, `'${name}' runs again`);
      if (job.outcomesOf(last.name).length < last.count)
        books.violation(
          'steps-wait-for-the-journal',
          job,
          `'${name}' starts, and the client lacks '${last.name}'`,
        );
      const outlastsReader = isCleanup || (role === 'grouped' && delivery.isCancelled);
      if (items > 0 && job.asked <= items && !outlastsReader)
        books.violation('steps-wait-for-the-reader', job, `'${name}' starts behind item ${items}`);
      this.#checkReplay(site);
      checkStartAfterStop(books, delivery, isCleanup ? { ...site, role: 'cleanup' } : site);
      job.hasStartedSteps = true;
      delivery.started.set(name, kind);
      if (kind === 'step') job.startedSteps.add(name);
      if (!delivery.isCancelled && !isCleanup) job.startedBeforeStop.add(name);
      if (isCleanup) job.cleanupSteps.add(name);
      if (group !== undefined) job.begunGroups.add(group);
    };
  }

  /** A step that is new to the journal needs a run that has reached all earlier ones. */
  #checkReplay({ name }: StepSite): void {
    const { heldEntries, calledOnTrack } = this.#delivery;
    const job = this.#job;
    const isKnown = calledOnTrack.has(name) || job.stepsAndSourcesIn(heldEntries).includes(name);
    if (isKnown || job.optionalSteps.has(name)) return;
    const unreached = this.#unreached;
    if (unreached.length > 0)
      this.#server.books.violation(
        'diverged-runs-start-no-step',
        job,
        `'${name}' starts before '${unreached.join()}'`,
      );
  }

  /** What earlier runs have started, and this one has not called. Sources run ahead of a reader, so they count only until a Stop. */
  get #unreached(): string[] {
    const job = this.#job;
    const { heldEntries, started, isCancelled, isStoppedAlready } = this.#delivery;
    const steps = job.stepsIn(heldEntries);
    const isStep = (name: string): boolean => steps.includes(name) || started.get(name) === 'step';
    return [...job.stepsAndSourcesIn(heldEntries), ...started.keys()]
      .filter((name) => !(isCancelled || isStoppedAlready) || isStep(name))
      .filter((name) => !this.#run.reached.has(name) && !job.optionalSteps.has(name));
  }
}
