import type { CallClientOptions } from './client-options.ts';
import type { FullServers } from './full-servers.ts';
import type { JournalShelf } from './held-journal.ts';
import type { KeyRenewal } from './key-renewal.ts';
import type { LossReports } from './loss-reports.ts';
import type { LostCalls } from './lost-calls.ts';
import type { MethodSurvey } from './method-survey.ts';
import type { RetryBudget } from './retry-budget.ts';
import type { ServerChoice } from './server-choice.ts';
import type { ServerLink } from './server-link.ts';
import type { ServerLinks } from './server-links.ts';

/** Why no server takes a session. */
export interface Refusal {
  readonly code: string;
  readonly text: string;
}

/** Has calls that no server has, so only the client can end them when it closes. */
export interface ServerWaiter {
  readonly obstacle: string | undefined;
  onRefused(refusal: Refusal): void;
  close(): void;
}

/** A session as its search for a server sees it. */
export interface Searcher extends ServerWaiter {
  readonly home: ServerLink | undefined;
  /** The server that its home has named when it handed the session over. */
  readonly successor: number | undefined;
  /** Undefined unless a server at `maxStreams` has sent it away during this failover. */
  readonly fullServers: FullServers | undefined;
  /** The servers that its suspects must stay off. */
  readonly spared: readonly number[];
  readonly openCalls: number;
  onFound(link: ServerLink): void;
  pump(): void;
}

/** What the sessions of a client share. */
export interface ClientParts {
  readonly options: CallClientOptions;
  readonly links: ServerLinks;
  readonly choice: ServerChoice;
  readonly retries: RetryBudget;
  readonly renewal: KeyRenewal;
  readonly survey: MethodSurvey;
  readonly shelf: JournalShelf;
  readonly lossReports: LossReports;
  readonly lostCalls: LostCalls;
  readonly isClosed: boolean;
  /** For calls, and for sessions at a server. */
  nextId(): number;
  /** Says whether a session waits for a selection, for its next round or for the end of a pause. */
  setSearching(session: ServerWaiter, isSearching: boolean): void;
}
