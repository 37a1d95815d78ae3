import type { PoolWorld, ProcessEvent, WorldProcess } from '@rserpool/virtual-network';
import { Invariant } from './invariant.ts';
import type { WorldRules } from './invariant.ts';
import type { SessionLedger } from './session-ledger.ts';
import { servingElements } from './views.ts';

/**
 * Answers come to the user in the order of its requests (those made on one connection: after a failover, what waited in the
 * session goes before what the application repeats), none before some element has executed it, and a session that ends has
 * reported every request that was not answered. To be told of events before the ledger is.
 */
export class RequestsInOrder extends Invariant {
  readonly name = 'requests-in-order';
  readonly #ledger: SessionLedger;

  constructor(world: PoolWorld, ledger: SessionLedger) {
    super(world);
    this.#ledger = ledger;
  }

  override onEvent(by: WorldProcess, event: ProcessEvent): void {
    if (event.type === 'answer') this.#answered(by, event.session, event.request);
    if (event.type === 'session-closed') this.#closed(by, event.session, event.failed);
  }

  #answered(by: WorldProcess, session: number, request: number): void {
    const { open, connectedMs, executed } = this.#ledger.entry(by, session);
    if (open.has(request)) {
      for (const [older, askedMs] of open) {
        if (older === request) break;
        if (askedMs < connectedMs) continue;
        this.violated(`${by.name} got the answer to request ${request} before that to ${older}`);
      }
    }
    if (!(request <= executed)) {
      this.violated(`${by.name} got an answer to request ${request}, executed are ${executed}`);
    }
  }

  #closed(by: WorldProcess, session: number, failed: readonly number[]): void {
    const { open } = this.#ledger.entry(by, session);
    for (const request of open.keys()) {
      if (!failed.includes(request)) {
        this.violated(`${by.name} closed session ${session}, and request ${request} is not reported`);
      }
    }
  }
}

/**
 * No request is executed twice in the lineage of its session's cookies: not by the served session that executed it or was told
 * of it by its cookie, and by no other that began when the user had the answer (the cookie comes before the answer).
 */
export class ExecutedOnce extends Invariant {
  readonly name = 'executed-once';
  readonly #ledger: SessionLedger;
  /** By process and served session: the last number executed or restored. */
  readonly #done = new WeakMap<WorldProcess, Map<number, number>>();

  constructor(world: PoolWorld, ledger: SessionLedger) {
    super(world);
    this.#ledger = ledger;
  }

  override onEvent(by: WorldProcess, event: ProcessEvent): void {
    if (event.type === 'state-restored') this.#doneBy(by).set(event.session, event.count);
    if (event.type === 'session-down') this.#doneBy(by).delete(event.session);
    if (event.type !== 'request-executed') return;
    const done = this.#doneBy(by);
    const before = done.get(event.session) ?? 0;
    if (event.request <= before) {
      this.violated(`${by.name} executed request ${event.request} of ${event.lineage} after ${before}`);
    }
    done.set(event.session, event.request);
    const answered = this.#ledger.entries.get(event.lineage)?.connections.get(event.via) ?? 0;
    if (event.request <= answered) {
      this.violated(
        `${by.name} executed request ${event.request} of ${event.lineage}, whose user had the answer to ${answered} before`,
      );
    }
  }

  #doneBy(process: WorldProcess): Map<number, number> {
    let done = this.#done.get(process);
    if (done === undefined) this.#done.set(process, (done = new Map<number, number>()));
    return done;
  }
}

/**
 * The state that an element restores is not older than what its user had when they connected, and an element that serves a
 * session is never asked for more than the next request that its state allows. No cookie is refused that elements of the
 * pool have issued.
 */
export class CookiesNeverGoBack extends Invariant {
  readonly name = 'cookies-never-go-back';
  readonly #ledger: SessionLedger;
  readonly #rules: WorldRules;

  constructor(world: PoolWorld, ledger: SessionLedger, rules: WorldRules) {
    super(world);
    this.#ledger = ledger;
    this.#rules = rules;
  }

  override onEvent(by: WorldProcess, event: ProcessEvent): void {
    if (event.type === 'state-restored') this.#state(by, event.lineage, event.via, event.count);
    if (event.type === 'request-gap') this.#gap(by, event);
    if (event.type === 'state-refused' && !this.#rules.mangled) {
      this.violated(`${by.name} refused a cookie: ${event.reason}`);
    }
  }

  #state(by: WorldProcess, lineage: string, via: string, count: number): void {
    const answered = this.#ledger.entries.get(lineage)?.connections.get(via) ?? 0;
    if (count < answered) {
      this.violated(
        `${by.name} restored state ${count} of ${lineage}, whose user had the answer to ${answered}`,
      );
    }
  }

  #gap(by: WorldProcess, event: ProcessEvent & { readonly type: 'request-gap' }): void {
    const { count, lineage, request, via } = event;
    const entry = this.#ledger.entries.get(lineage);
    if (entry === undefined || this.#isStray(by, entry.pool)) return;
    const answered = entry.connections.get(via) ?? 0;
    if (answered <= count) return; // what waited in the session goes before what the application repeats
    this.violated(`${by.name} with state ${count} was asked for request ${request} of ${lineage}`);
  }

  #isStray(by: WorldProcess, pool: string): boolean {
    if (!this.#rules.mangled) return false;
    const element = this.world.process(by.name);
    return element?.kind !== 'element' || element.options.pool !== pool;
  }
}

/** A served session that has refused its user's cookie works on no request, unless that had come before the cookie. */
export class NoWorkWithoutState extends Invariant {
  readonly name = 'no-work-without-state';
  /** By process: the served sessions that have refused a cookie. */
  readonly #refusing = new WeakMap<WorldProcess, Set<number>>();

  override onEvent(by: WorldProcess, event: ProcessEvent): void {
    if (event.type === 'state-refused' && event.reason !== 'late')
      this.#refusing.set(by, (this.#refusing.get(by) ?? new Set<number>()).add(event.session));
    const isWork = event.type === 'request-executed' || event.type === 'request-gap';
    if (isWork && this.#refusing.get(by)?.has(event.session) === true)
      this.violated(
        `${by.name} worked on request ${event.request} of ${event.lineage}, whose state it has refused`,
      );
  }
}

/** After healing a session whose pool has a live element makes progress: no request waits longer than this. */
export const answerBoundMs = 30_000;

export class RequestsAnswered extends Invariant {
  readonly name = 'requests-answered';
  readonly #ledger: SessionLedger;

  constructor(world: PoolWorld, ledger: SessionLedger) {
    super(world);
    this.#ledger = ledger;
  }

  override unsettled(): string | undefined {
    const pools = new Set(servingElements(this.world).map(({ options }) => options.pool));
    const beforeMs = this.world.clock.nowMs - answerBoundMs;
    for (const { user, open, application, pool } of this.#ledger.entries.values()) {
      if (!user.alive || !pools.has(pool)) continue;
      const [first] = open;
      if (first !== undefined && first[1] < beforeMs) {
        return `request ${first[0]} of ${application.lineage} (${pool}) waits since ${first[1].toFixed(0)} ms`;
      }
    }
    return undefined;
  }
}
