import type { PendingCall } from '@rserpool/rpc-engine';
import type { Host } from '@rserpool/pool-engine';
import { Draw } from '@rserpool/testkit';
import type { PoolWorld } from '@rserpool/virtual-network';

/** Of a journal, as docs/reference/formats/calls.md describes it. */
export interface Entry {
  readonly kind: string;
  readonly name: string;
  readonly text: string;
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
  readonly firstAttemptsMs = new Map<string, number>();
  /** For each run, the steps that it has reached. */
  readonly runs: Set<string>[] = [];
  /** The steps with a mistake that their server had to reject. */
  readonly rejectedSteps = new Set<string>();
  /** Its call has neither a session nor a key. */
  isKeyless = false;
  /** A run has reached a step at a server that demands no key. */
  mayLackKey = false;
  /** A run has thrown what must leave its call unfinished. */
  hasKeptKeys = false;
  /** The most items that a reader has asked for. */
  asked = 0;
  hasLeft = false;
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
  isDisturbed = true;
  /** How far the wall clock has jumped ahead of the timers. */
  skippedMs = 0;
  /** The runs whose `finally` has not run. */
  readonly openRuns = new Set<{ readonly job: Job; readonly host: Host }>();
  /** The first. It is kept here, since the library catches what a handler throws. */
  failure: Error | undefined;
  readonly #jobs: Job[] = [];
  readonly #purposes = new Map<string, string>();
  /** Segments that no client has got yet, by their bytes. */
  readonly #segments = new Map<string, string>();

  constructor(world: PoolWorld, print?: (line: string) => void) {
    this.world = world;
    this.draw = new Draw(world.clock.randomStream('steps'));
    this.trace = print && ((text) => print(`${world.clock.nowMs.toFixed(3)} ${text}`));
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

  /** The bank, which takes money once for each key. */
  charge(key: string, job: Job, name: string, cents: number): void {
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

  onHeld(job: Job, segment: Uint8Array): void {
    const bytes = Buffer.from(segment).toString('latin1');
    const lines = this.#segments.get(bytes) ?? '';
    this.#segments.delete(bytes);
    for (const [line, kind = '', name = '', text = ''] of lines.matchAll(/^(\w+) "(.*)"\t(.*)$/gm)) {
      this.trace?.(`job ${job.id}: holds ${line}`);
      if (outcomeKinds.includes(kind) && job.outcomesOf(name).some((entry) => entry.kind !== 'part'))
        this.violation('a-step-has-one-outcome', job, `a second one: ${line}`);
      job.held.push({ kind, name, text });
    }
  }
}
