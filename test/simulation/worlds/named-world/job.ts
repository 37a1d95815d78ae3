import type { Program } from '../step-world/program.ts';

export type ClientKind = 'node' | 'page';

export interface JobOrder {
  /** `order` and `chat` have steps. `chat` and `count` are streams. `claim` declines in half of all states. */
  readonly method: 'add' | 'claim' | 'count' | 'order' | 'chat' | 'forget';
  /** The two kinds get different idempotency keys, so a job stays with one. */
  readonly kind: ClientKind;
  readonly hasKey: boolean;
  readonly program: Program;
}

export interface JobInput {
  readonly label: string;
  readonly program: Program;
}

/** The time for which one try of a holder has had a call with steps, as the store has seen it. */
export interface Tenure {
  readonly process: string;
  /** It has had no caller from its start. Its runs then have the first caller's `meta`, which names another process. */
  readonly isFinishing: boolean;
  /** The steps whose outcome was stored when it began. */
  readonly recorded: ReadonlySet<string>;
  /** The steps that its stored journal names, and whether the first such write had a Stop. */
  readonly started: Map<string, 'before a stop' | 'with a stop'>;
}

/** One change that a user wants, however many calls, tries and holders that takes. */
export class Job {
  readonly id: number;
  readonly order: JobOrder;
  /** The application's calls of its method, and how many of those were reported as not done, or declined without a change. A resume is neither. */
  calls = 0;
  deniedCalls = 0;
  resumes = 0;
  /** Resumes whose caller has seen it as stopped. */
  resumesAfterStop = 0;
  /** Its caller has stopped it, and has since had an answer that follows the Stop. */
  isStopDelivered = false;
  /** Its handler throws in every run, so it can only be abandoned. */
  isDoomed = false;
  /** The most that any reader has got. */
  readonly items: unknown[] = [];
  /** By the name of the step. */
  readonly keys = new Map<string, Set<string>>();
  /** The caller stops when its handler has passed so many more points. */
  trap: { passes: number; readonly spring: () => void } | undefined;

  // What the store has seen.

  /** For each write that has made it count: the session's lines after that. */
  readonly commits: (readonly string[])[] = [];
  /** How often a call has begun its steps anew. */
  journals = 0;
  /** How often a stored Stop was taken back. */
  continuations = 0;
  /** A deletion has come between two of its journals. */
  hasOutlivedSession = false;
  /** By the holder's name in the entry. */
  readonly tenures = new Map<string, Tenure>();
  /** Where its journal says that the stream ends. A call that is resumed for its cleanup gets no further item. */
  itemsAtStop = Infinity;
  /** Since when the store has had it as stopped or abandoned. */
  haltedAtMs: number | undefined;

  constructor(id: number, order: JobOrder) {
    this.id = id;
    this.order = order;
  }

  get label(): string {
    return `private job ${this.id}`;
  }

  get input(): JobInput {
    return { label: this.label, program: this.order.program };
  }

  get isStream(): boolean {
    return this.order.method === 'chat' || this.order.method === 'count';
  }

  /** Only its first call has ever wanted it to run. */
  get hasOneCaller(): boolean {
    return this.calls === 1 && this.resumes === 0;
  }

  onPoint(): void {
    if (this.trap !== undefined && this.trap.passes-- === 0) this.trap.spring();
  }
}
