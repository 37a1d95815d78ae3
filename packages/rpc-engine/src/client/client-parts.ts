import type { CallClientOptions } from './client-options.ts';
import type { FullServers } from './full-servers.ts';
import type { JournalShelf } from './held-journal.ts';
import type { KeyRenewal } from './key-renewal.ts';
import type { LossWarnings } from './loss-warnings.ts';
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

/** A session as its search for a server sees it. */
export interface Searcher {
  readonly home: ServerLink | undefined;
  /** The server that its home has named when it handed the session over. */
  readonly successor: number | undefined;
  /** Undefined unless a server at `maxStreams` has sent it away during this failover. */
  readonly fullServers: FullServers | undefined;
  readonly openCalls: number;
  readonly obstacle: string | undefined;
  onFound(link: ServerLink): void;
  onRefused(refusal: Refusal): void;
  pump(): void;
  close(): void;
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
  readonly lossWarnings: LossWarnings;
  readonly isClosed: boolean;
  /** For calls, and for sessions at a server. */
  nextId(): number;
  /** Says whether a session waits for a selection or for its next round. */
  setSearching(session: Searcher, isSearching: boolean): void;
}
