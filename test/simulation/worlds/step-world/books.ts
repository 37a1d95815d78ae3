import type { PendingCall } from '@rserpool/rpc-engine';
import type { Host } from '@rserpool/pool-engine';
import { Draw } from '@rserpool/testkit';
import type { PoolWorld } from '@rserpool/virtual-network';
import { renamed } from './program.ts';
import { Delivery } from './tries.ts';
import type { Try } from './tries.ts';

/** Of a journal, as docs/reference/formats/calls.md describes it. */
export interface Entry {
  readonly kind: string;
  readonly name: string;
  readonly text: string;
}

/** One run of a handler, at one server. */
export interface Run {
  /** The steps and sources that it has called. */
  readonly reached: Set<string>;
  /** The handler has returned or thrown, and was not discarded. */
  hasEnded: boolean;
}

export interface OpenRun {
  readonly job: Job;
  readonly host: Host;
  readonly startMs: number;
}

const outcomeKinds = ['value', 'unserialisable', 'error', 'part', 'end'];

/** One thing that a customer wants, however many calls that takes. */
export class Job {
  readonly id: string;
  /** What the bank has taken, by the name of the step. */
  readonly charges = new Map<string, number>();
  /** All entries that have come to its client. */
  readonly held: Entry[] = [];
  /** The steps whose function has started, without sources. */
  readonly startedSteps = new Set<string>();
  /** The steps and sources that have started at a server which knew of no Stop. */
  readonly startedBeforeStop = new Set<string>();
  readonly firstAttemptsMs = new Map<string, number>();
  readonly runs: Run[] = [];
  readonly tries: Try[] = [];
  /** The try that has brought the journal's `stop` entry. */
  stoppedTry: Try | undefined;
  /** The steps that only one version of the handler has, which says so. */
  readonly optionalSteps = new Set<string>();
  readonly cleanupSteps = new Set<string>();
  /** The steps that have used up their retries by their own failures. */
  readonly exhaustedSteps = new Set<string>();
  /** The groups in which a step has started, and those whose function has ended. */
  readonly begunGroups = new Set<string>();
  readonly endedGroups = new Set<string>();
  /** For each drifting charge, whether the first run to reach it had the changed form. */
  readonly drifts = new Map<string, boolean>();
  /** Two of its runs have taken different paths. */
  hasDiverged = false;
  /** The steps with a mistake that their server had to reject. */
  readonly rejectedSteps = new Set<string>();
  /** Its call has neither a session nor a key. */
  isKeyless = false;
  /** A run has thrown what must leave its call unfinished. */
  hasKeptKeys = false;
  /** The most items that a reader has asked for. */
  asked = 0;
  /** A step with a time limit of its own runs until then. */
  slowUntilMs = 0;
  hasLeft = false;
  /** Its session has answered the call that abandons it. */
  isAbandoned = false;
  /** Its charges have been compared, so no other may follow. */
  isAudited = false;
  hasStartedSteps = false;
  lastCall: PendingCall | undefined;
  /** The last of its calls to which a server has spoken of a journal. */
  holder: PendingCall | undefined;

  constructor(id: string) {
    this.id = id;
  }

  get isUnfinished(): boolean {
    return this.holder?.isFinished === false;
  }

  /** The position of the journal's `stop` entry, or -1. */
  get stopIndex(): number {
    return this.held.findIndex(({ kind }) => kind === 'stop');
  }

  /** A call that is stopped before its first step has started leaves no journal. */
  forgetJournal(): void {
    this.held.length = 0;
    for (const delivery of this.tries.flatMap(({ deliveries }) => deliveries)) delivery.heldEntries = 0;
  }

  /** The steps that may have started according to the first entries, without sources. */
  stepsIn(entries: number): string[] {
    return this.held.slice(0, entries).flatMap(({ kind, name }) => (kind === 'reached' ? [name] : []));
  }

  /** The same, with sources. */
  stepsAndSourcesIn(entries: number): string[] {
    return this.held.slice(0, entries).flatMap(({ kind, name }) => (kind === 'started' ? [name] : []));
  }

  /** The steps that have started, and whose outcome its client does not know. */
  get stepsWithoutOutcome(): string[] {
    return [...this.startedSteps].filter(
      (name) => !this.optionalSteps.has(name) && this.outcomesOf(name).length === 0,
    );
  }

  /** Several steps have started, and the last outcome is not the first error. */
  get mayHaveCompensated(): boolean {
    const outcomes = this.held.filter(({ kind }) => outcomeKinds.includes(kind));
    const endsAtFirstError = outcomes.findIndex(({ kind }) => kind === 'error') === outcomes.length - 1;
    return this.stepsIn(Infinity).length > 1 && !endsAtFirstError;
  }

  get openGroups(): string[] {
    return [...this.begunGroups].filter((group) => !this.endedGroups.has(group));
  }

  /** Every step has ended, and none lies behind so many items. */
  needsNoStepAt(items: number): boolean {
    return this.held.every(
      ({ kind, name, text }) =>
        kind !== 'reached' || (Number(text) < items && this.outcomesOf(name).length > 0),
    );
  }

  /** @param entries of so many only */
  outcomesOf(step: string, entries = Infinity): Entry[] {
    return this.held.filter(
      ({ kind, name }, index) => name === step && outcomeKinds.includes(kind) && index < entries,
    );
  }
}

/** What a world knows, and none of its processes. */
export class Books {
  readonly world: PoolWorld;
  readonly draw: Draw;
  readonly counts: Record<string, number> = {};
  readonly trace: ((text: string) => void) | undefined;
  /** In `calm`, all faults are repaired and handlers make no mistakes, so it is certain what must come of a Stop. */
  phase: 'disturbed' | 'settling' | 'calm' = 'disturbed';
  /** How far the wall clock has jumped ahead of the timers. */
  skippedMs = 0;
  /** The runs whose `finally` has not run. */
  readonly openRuns = new Set<OpenRun>();
  /** The first. It is kept here, since the library catches what a handler throws. */
  failure: Error | undefined;
  readonly #jobs: Job[] = [];
  readonly #deliveries: Delivery[] = [];
  readonly #purposes = new Map<string, string>();
  /** Segments that no client has got yet, by their bytes. */
  readonly #segments = new Map<string, string>();

  constructor(world: PoolWorld, print?: (line: string) => void) {
    this.world = world;
    this.draw = new Draw(world.clock.randomStream('steps'));
    this.trace = print && ((text) => print(`${world.clock.nowMs.toFixed(3)} ${text}`));
  }

  get isDisturbed(): boolean {
    return this.phase === 'disturbed';
  }

  get wallClockMs(): number {
    return this.world.clock.nowMs + this.skippedMs;
  }

  count(name: string): number {
    return (this.counts[name] = (this.counts[name] ?? 0) + 1);
  }

  fail(thrown: unknown): void {
    this.failure ??= thrown instanceof Error ? thrown : new Error(String(thrown));
  }

  violation(invariant: string, job: Job, what: string): void {
    try {
      this.world.violation(invariant, `job ${job.id}: ${what}`);
    } catch (thrown) {
      this.fail(thrown);
    }
  }

  expect(invariant: string, job: Job, got: unknown, ...allowed: unknown[]): void {
    const [text, ...texts] = [got, ...allowed].map((value) => JSON.stringify(value));
    if (!texts.includes(text ?? ''))
      this.violation(invariant, job, `got ${text}, expected ${texts.join(' or ')}`);
  }

  newJob(): Job {
    const job = new Job(String(this.#jobs.length));
    this.#jobs.push(job);
    this.count('jobs');
    return job;
  }

  job(id: unknown): Job {
    const job = this.#jobs[Number(id)];
    if (job === undefined) throw new RangeError(`there is no job ${String(id)}`);
    return job;
  }

  /** A client sends a call to a server. @returns what names that in the call's meta */
  newDelivery(of: Try): string {
    return String(this.#deliveries.push(new Delivery(of)) - 1);
  }

  delivery(id: unknown): Delivery | undefined {
    return this.#deliveries[Number(id)];
  }

  /** The bank, which takes money once for each key. */
  charge(key: string, job: Job, step: string, cents: number): void {
    const name = step.replace(renamed, '');
    const purpose = `${cents} cents for '${name}' of job ${job.id}`;
    const first = this.#purposes.get(key);
    this.trace?.(`job ${job.id}: the bank gets ${purpose}, key ${key}`);
    this.count(first === undefined ? 'charges' : 'repeatedCharges');
    if (first !== undefined) this.expect('a-key-has-one-purpose', job, purpose, first);
    else if (job.charges.has(name)) this.violation('charged-once', job, `a second key for ${purpose}`);
    else if (job.isAudited) this.violation('steps-end-with-their-call', job, `${purpose} came late`);
    this.#purposes.set(key, purpose);
    job.charges.set(name, cents);
  }

  onSealed(segment: Uint8Array, data: Uint8Array): void {
    this.#segments.set(Buffer.from(segment).toString('latin1'), Buffer.from(data).toString());
  }

  onHeld(by: Try, segment: Uint8Array): void {
    const { job } = by;
    const bytes = Buffer.from(segment).toString('latin1');
    const lines = this.#segments.get(bytes) ?? '';
    this.#segments.delete(bytes);
    for (const [line, kind = '', quoted = '', text = ''] of lines.matchAll(/^(\w+) (".*"|null)\t(.*)$/gm)) {
      const [name] = JSON.parse(kind === 'started' ? text : `[${quoted}]`) as [string | null];
      this.trace?.(`job ${job.id}: holds ${line}`);
      if (name === null) continue;
      if (outcomeKinds.includes(kind) && job.outcomesOf(name).some((entry) => entry.kind !== 'part'))
        this.violation('a-step-has-one-outcome', job, `a second one: ${line}`);
      if (kind === 'stop') job.stoppedTry = by;
      job.held.push({ kind, name, text });
    }
  }
}
