import type { CallObserver, CallOrder } from './call-order.ts';
import { CallSession } from './call-session.ts';
import type { CallClientOptions } from './client-options.ts';
import type { ClientParts, ServerWaiter } from './client-parts.ts';
import { JournalShelf } from './held-journal.ts';
import type { SavedSession } from './held-state.ts';
import { KeyRenewal } from './key-renewal.ts';
import { LossReports } from './loss-reports.ts';
import { LostCalls } from './lost-calls.ts';
import { MethodSurvey } from './method-survey.ts';
import type { PendingCall } from './pending-call.ts';
import { RetryBudget } from './retry-budget.ts';
import { ServerChoice } from './server-choice.ts';
import { ServerLinks } from './server-links.ts';

/** The client of a pool that serves calls. */
export class CallClient implements ClientParts {
  readonly options: CallClientOptions;
  readonly links: ServerLinks;
  readonly choice: ServerChoice;
  readonly retries = new RetryBudget();
  readonly renewal: KeyRenewal;
  readonly survey: MethodSurvey;
  readonly shelf = new JournalShelf();
  readonly lossReports: LossReports;
  readonly lostCalls: LostCalls;
  readonly #searching = new Set<ServerWaiter>();
  #lastId = 0;
  #isClosed = false;

  constructor(options: CallClientOptions) {
    this.options = options;
    this.links = new ServerLinks(options, {
      onReady: (link) => {
        this.choice.onReady(link);
        this.renewal.onServer(link);
        this.survey.onReady(link);
      },
      onLeft: () => {
        this.renewal.onServerLeft();
        this.survey.review();
      },
      // Sessions that were busy there have the key of that server.
      onGone: () => this.renewal.isBusy || this.renewal.onServerLeft(),
      // A rolling restart must not overtake the renewal of cookies.
      letsServersGo: () => !this.renewal.isBusy,
    });
    this.lossReports = new LossReports(options);
    this.lostCalls = new LostCalls(options.host);
    this.choice = new ServerChoice(options, this.links);
    this.renewal = new KeyRenewal(options, this.links);
    this.survey = new MethodSurvey(options, this.links);
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Sessions with calls and without a server. */
  get searching(): ReadonlySet<ServerWaiter> {
    return this.#searching;
  }

  /** A new session, or one that was saved. It needs no server until its first call. @param name the id of a named session */
  session(from?: SavedSession, name?: string): CallSession {
    return new CallSession(this, true, from, name);
  }

  /** A call without a session, to the server that the pool's policy selects. @param repeats an earlier try of the same call */
  call(order: CallOrder, observer: CallObserver, repeats?: PendingCall): PendingCall {
    return new CallSession(this, false).call(order, observer, repeats);
  }

  /** Calls without an answer fail. To be called once. @param onClosed all connections are down */
  close(onClosed: () => void): void {
    this.#isClosed = true;
    this.renewal.stop();
    for (const session of [...this.#searching, ...this.survey.stop()]) session.close();
    this.links.close(onClosed);
  }

  nextId(): number {
    return ++this.#lastId;
  }

  setSearching(session: ServerWaiter, isSearching: boolean): void {
    if (isSearching) this.#searching.add(session);
    else this.#searching.delete(session);
  }
}
