import type { SelectedElement, Timer } from '@rserpool/pool-engine';
import type { CallClientOptions } from './client-options.ts';
import type { LinkedSession, ServerLink } from './server-link.ts';
import type { ServerLinks } from './server-links.ts';

/** How long the result of a survey holds. */
const freshMs = 1_000;

const purposes = {
  /** Without the survey, the call would fail. */
  method: { patienceMs: 3_000, maxLinks: Infinity },
  /** Mostly no server has a `save` of its own, so this one has to be cheap. */
  save: { patienceMs: 250, maxLinks: 16 },
} as const;
type Purpose = keyof typeof purposes;

interface Survey {
  readonly waiting: Set<LinkedSession>;
  readonly timers: Timer[];
  /** Links that it has made, and whose servers have not answered. Undefined until the pool is listed. */
  unanswered: ServerLink[] | undefined;
}

/** Finds the servers that have a method, while two versions of a service share a pool. Each server lists its methods when it is greeted. */
export class MethodSurvey {
  readonly #options: CallClientOptions;
  readonly #links: ServerLinks;
  readonly #running = new Map<Purpose, Survey>();
  readonly #endedAtMs = { method: -Infinity, save: -Infinity };
  #methods: readonly string[] | undefined;
  #hasOwnSave = false;
  #lacksOwners = false;

  constructor(options: CallClientOptions, links: ServerLinks) {
    this.#options = options;
    this.#links = links;
  }

  /** Those of all servers that this client has greeted. Undefined until one has greeted. */
  get methods(): readonly string[] | undefined {
    return this.#methods;
  }

  /** Some server's class has had a method 'save'. That holds for good: while such a server restarts, its `save` must not become ours. */
  get hasOwnSave(): boolean {
    return this.#hasOwnSave;
  }

  /** True once a greeted server has not declared the option `owner`. */
  get lacksOwners(): boolean {
    return this.#lacksOwners;
  }

  /** One of the greeted servers that have all these methods. @param tried servers that will not do */
  linkWith(methods: readonly string[], tried: readonly number[] = []): ServerLink | undefined {
    const able = [...this.#links.usable.values()].filter(
      ({ welcome, element }) =>
        !tried.includes(element.elementId) && methods.every((method) => welcome?.methods.includes(method)),
    );
    return able.length === 0 ? undefined : able[this.#options.host.randomUint32() % able.length];
  }

  /** Greets the servers that are new, unless that was just done. @returns true if the session has to wait, and is told when there is news */
  delays(session: LinkedSession, purpose: Purpose): boolean {
    if (this.#options.host.nowMs() - this.#endedAtMs[purpose] < freshMs) return false;
    (this.#running.get(purpose) ?? this.#begin(purpose)).waiting.add(session);
    return true;
  }

  onReady({ welcome }: ServerLink): void {
    if (welcome !== undefined) {
      this.#methods = [...new Set([...(this.#methods ?? []), ...welcome.methods])];
      this.#hasOwnSave ||= welcome.hidesSave === true || welcome.methods.includes('save');
      this.#lacksOwners ||= welcome.hasOwners !== true;
    }
    this.review();
  }

  /** A link has become ready, or has left. */
  review(): void {
    for (const [purpose, survey] of this.#running) {
      survey.unanswered &&= survey.unanswered.filter((link) => !link.isReady && link.leftFor === undefined);
      if (survey.unanswered?.length === 0) this.#end(purpose);
      else for (const session of [...survey.waiting]) session.pump();
    }
  }

  /** @returns the sessions that were waiting */
  stop(): LinkedSession[] {
    const surveys = [...this.#running.values()];
    this.#running.clear();
    for (const { timers } of surveys) for (const timer of timers) timer.cancel();
    return surveys.flatMap(({ waiting }) => [...waiting]);
  }

  #begin(purpose: Purpose): Survey {
    const { host, selector, poolHandle } = this.#options;
    const { patienceMs, maxLinks } = purposes[purpose];
    const links = this.#links;
    const timers = [host.setTimer(patienceMs, () => this.#end(purpose))];
    const survey: Survey = { waiting: new Set(), timers, unanswered: undefined };
    this.#running.set(purpose, survey);
    const greet = (servers: readonly SelectedElement[]): void => {
      const avoided = links.excluded([], true);
      survey.unanswered = servers.flatMap((server) =>
        avoided.has(server.elementId) || links.usable.size >= maxLinks ? [] : (links.linkTo(server) ?? []),
      );
      this.review();
    };
    // Not inside the call of `delays`, whose session is not waiting yet.
    timers.push(
      host.setTimer(0, () =>
        timers.push(selector.listAll?.(poolHandle, greet) ?? host.setTimer(0, () => greet([]))),
      ),
    );
    return survey;
  }

  #end(purpose: Purpose): void {
    const survey = this.#running.get(purpose);
    this.#running.delete(purpose);
    this.#endedAtMs[purpose] = this.#options.host.nowMs();
    for (const timer of survey?.timers ?? []) timer.cancel();
    for (const session of survey?.waiting ?? []) session.pump();
  }
}
