import type { Message } from '../../port/association.ts';
import type { FailoverReason } from '../session-handler.ts';
import type { LinkEnd } from './commit-link.ts';

interface Consequences {
  readonly reason: FailoverReason;
  /** Whether an uncommitted message may be the cause, so that the end counts towards `maxDeliveryAttempts`. */
  readonly isFailure: boolean;
  /** Whether the registrar should check the server. */
  readonly isReported: boolean;
}

export const consequencesOf: Readonly<Record<LinkEnd, Consequences>> = {
  lost: { reason: 'lost', isFailure: true, isReported: true },
  aborted: { reason: 'aborted', isFailure: true, isReported: true },
  silent: { reason: 'silent', isFailure: true, isReported: true },
  'commit-timeout': { reason: 'silent', isFailure: true, isReported: false },
  misbehaved: { reason: 'misbehaved', isFailure: true, isReported: false },
  closed: { reason: 'closed', isFailure: false, isReported: false },
  requested: { reason: 'requested', isFailure: false, isReported: false },
  rejected: { reason: 'rejected', isFailure: false, isReported: false },
  'no-commits': { reason: 'rejected', isFailure: false, isReported: false },
  'no-welcome': { reason: 'silent', isFailure: false, isReported: false },
  'wrong-pool': { reason: 'rejected', isFailure: false, isReported: true },
};

/** What keeps a session from making progress, for errors and warnings. */
export const commitProblems = {
  notAgreed:
    "the last server has not agreed to 'commits'; set 'commits: true' in PoolElement.register at all servers of the pool, or open the session without it (RSPLIB and releases before 0.7 have no commits); if the pool serves RPC, use 'connect' instead of 'openSession'",
  noWelcome:
    "the last server is silent, and has not agreed to 'commits'; it is either blocked, or runs RSPLIB or a release before 0.7, which need a session without that option",
  closedEarly:
    "the last server closed the session without committing a message; unless it was draining, check that 'serve' calls session.commit before it closes",
  timeout: (timeoutMs: number): string =>
    `the server has committed no message for ${timeoutMs} ms; 'serve' must pass every message to session.commit, including the last batch after its loop. If a batch is slow or large, raise 'commitTimeoutMs' or 'maxQueuedBytes'`,
  unreadReplies: (timeoutMs: number): string =>
    `commits have waited behind unread replies for ${timeoutMs} ms; read the session with 'for await' while you send, or commit without a reply`,
} as const;

/** The same for a link that has ended before the server agreed. */
export const greetingProblems: Readonly<Partial<Record<LinkEnd, string>>> = {
  'no-commits': commitProblems.notAgreed,
  'no-welcome': commitProblems.noWelcome,
  rejected: "the last server was full or draining; add servers, or raise their 'maxSessions'",
};

/** Counts the servers in a row that have failed with the same oldest uncommitted message. */
export class CommitFailures {
  #oldest: Message | undefined;
  #count = 0;

  /** @returns the count, including this failure */
  add(oldest: Message): number {
    if (oldest !== this.#oldest) this.#count = 0;
    this.#oldest = oldest;
    return ++this.#count;
  }

  /** Why the session gives up. */
  explain(lastEnd: LinkEnd, commitTimeoutMs: number): string {
    const causes: Partial<Record<LinkEnd, string>> = {
      'commit-timeout': commitProblems.timeout(commitTimeoutMs),
      aborted:
        "'serve' has thrown or aborted, so check the servers' logs. Retry temporary errors inside 'serve'. To skip a bad message that can never succeed, commit it",
    };
    const cause =
      causes[lastEnd] ?? `the last server failed (${lastEnd}); check the servers' logs for crashes`;
    return `${this.#count} attempts in a row ended without a commit (maxDeliveryAttempts); ${cause}`;
  }
}
