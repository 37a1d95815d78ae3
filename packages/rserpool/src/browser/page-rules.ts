import type { Instances } from '@rserpool/call-engine';
import {
  checkCallOptions,
  connectOptionTypes,
  sessionOptionTypes,
  warnOfWrongOptions,
  warnOnce,
} from './check-options.ts';
import type { CallOptions, PageOptions, SessionOptions } from './types.ts';

/** What a browser client accepts, where its entry points differ. Each check throws, or only warns. */
export interface PageRules {
  checkConnect(url: string, options: PageOptions): void;
  checkSession(options: SessionOptions | undefined): void;
  checkCall(method: string, options: CallOptions, isResume: boolean): void;
  /** For the input of a call. */
  readonly instances: Instances;
  /** A loop is about to get the result of a call that is no stream, as its only item. */
  onResultIterated(method: string): void;
  /** `unfinished` has met a journal that came in a token, and cannot tell its call. */
  onUnknownJournal(): void;
}

/** Under this name, `rserpool/rpc/browser` adds its rules to the options. It is bundled apart, so the symbol must be a shared one. */
export const rulesName = Symbol.for('rserpool.pageRules');

export function givenRules(options: unknown): PageRules | undefined {
  return (options as { [rulesName]?: PageRules } | null)?.[rulesName];
}

export const unknownJournalText =
  "the token in 'from' has an unfinished call, which 'unfinished' cannot read. To resume it, call its method with the same input.";
export const queryText =
  "connect appends '/METHOD' to the URL, so the URL should have no query or fragment. Send such values in 'headers'.";

/** Those of `rserpool/browser`. Frozen. */
export const releasedPageRules: PageRules = {
  checkConnect(url, options) {
    warnOfWrongOptions('connect', options, connectOptionTypes);
    // Only a warning, because a proxy may take the path from the query, as in `/proxy?to=/carts`.
    if (/[?#]/.test(url)) warnOnce(queryText);
  },
  checkSession: (options) => warnOfWrongOptions('session', options, sessionOptionTypes),
  checkCall: checkCallOptions,
  instances: 'copy',
  onResultIterated: () => undefined,
  onUnknownJournal: () => warnOnce(unknownJournalText),
};
