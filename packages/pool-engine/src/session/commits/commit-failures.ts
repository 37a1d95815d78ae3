import type { Message } from '../../port/association.ts';
import { stateRefusedText } from '../cookies/state-refusals.ts';
import type { StateVerdict } from '../cookies/state-refusals.ts';
import type { FailoverReason } from '../session-handler.ts';
import type { LinkEnd } from './commit-link.ts';

interface Consequences {
  readonly reason: FailoverReason;
  /** Whether an uncommitted message may be the cause, so that the end counts towards `maxDeliveryAttempts`. */
  readonly isFailure: boolean;
  /** Whether the registrar should check the server. */
  readonly isReported: boolean;
}

interface Timeouts {
  readonly commitTimeoutMs: number;
  readonly silenceTimeoutMs: number;
}

export const consequencesOf: Readonly<Record<LinkEnd, Consequences>> = {
  lost: { reason: 'lost', isFailure: true, isReported: true },
  aborted: { reason: 'aborted', isFailure: true, isReported: true },
  failed: { reason: 'aborted', isFailure: true, isReported: true },
  silent: { reason: 'silent', isFailure: true, isReported: true },
  'commit-timeout': { reason: 'silent', isFailure: true, isReported: false },
  misbehaved: { reason: 'misbehaved', isFailure: true, isReported: false },
  closed: { reason: 'closed', isFailure: false, isReported: false },
  requested: { reason: 'requested', isFailure: false, isReported: false },
  rejected: { reason: 'rejected', isFailure: false, isReported: false },
  'state-refused': { reason: 'rejected', isFailure: false, isReported: false },
  'state-misread': { reason: 'misbehaved', isFailure: false, isReported: false },
  'not-resumable': { reason: 'rejected', isFailure: false, isReported: false },
  'no-parts': { reason: 'rejected', isFailure: false, isReported: false },
  'no-commits': { reason: 'rejected', isFailure: false, isReported: false },
  'hello-ignored': { reason: 'silent', isFailure: false, isReported: false },
  'no-welcome': { reason: 'silent', isFailure: false, isReported: false },
  'wrong-pool': { reason: 'rejected', isFailure: false, isReported: true },
};

/** Whether the server has shown that it has no commits. */
export function lacksCommits(end: LinkEnd): boolean {
  return end === 'no-commits' || end === 'hello-ignored';
}

/** @param hasAgreed whether the server had agreed to commits, and so was sent the cookie */
export function verdictOf(end: LinkEnd, hasAgreed: boolean): StateVerdict {
  if (end === 'state-refused') return 'refused';
  return hasAgreed && end !== 'rejected' ? 'accepted' : 'unknown';
}

const withoutCommitsAdvice =
  "pass 'commits: false' to openSession. If this client repeats messages itself, also pass 'resend: false'";

/** What keeps a session from making progress, for errors and warnings. */
export const commitProblems = {
  notAgreed: `the last server has not agreed to 'commits', which are on by default. If the servers do not call session.commit, as RSPLIB's and the built-in services, ${withoutCommitsAdvice}. If the servers do call session.commit, set 'commits: true' in their PoolElement.register. If they serve RPC, use 'connect' instead of 'openSession'`,
  helloIgnored: `the last server has not agreed to 'commits', and ignores the question, as RSPLIB's servers do. For those, ${withoutCommitsAdvice}. If the pool's servers have 'commits: true', this one was blocked, so try again`,
  noWelcome: `the last server is silent, and has not agreed to 'commits' so far. It may be busy or blocked. If this persists, it may run RSPLIB, so ${withoutCommitsAdvice}`,
  slowServer:
    'the last server has accepted the connection, but has not answered so far; it may be busy, blocked or cut off',
  notResumable:
    "the last server does not resume sessions from tokens; set 'resumable: true' in PoolElement.register at all servers of the pool",
  aborted:
    "the last connection was aborted or reset; 'serve' may have aborted the session, the server may have stopped, or the network has dropped the connection",
  closedEarly:
    "the last server closed the session without committing a message; unless it was draining, check that 'serve' calls session.commit before it closes",
  timeout: (timeoutMs: number): string =>
    `the server has committed no message for ${timeoutMs} ms; 'serve' must pass every message to session.commit, including the last batch after its loop and those that arrive during a job with checkpoints. If a batch is slow or large, or 'serve' waits for a database, raise 'commitTimeoutMs' or 'maxQueuedBytes'`,
  unreadReplies: (timeoutMs: number): string =>
    `commits have waited behind unread replies for ${timeoutMs} ms; read the session with 'for await' while you send, or commit without a reply`,
} as const;

/** The same for a link that has ended before the server agreed. */
export const greetingProblems: Readonly<Partial<Record<LinkEnd, string>>> = {
  'no-commits': commitProblems.notAgreed,
  'no-welcome': commitProblems.noWelcome,
  'hello-ignored': commitProblems.helloIgnored,
  'not-resumable': commitProblems.notResumable,
  'no-parts':
    "the session's state is in parts, which the last server cannot restore with 'commits', since it runs 0.8.0; upgrade that server",
  'state-refused': stateRefusedText,
  rejected: "the last server was full or draining; add servers, or raise their 'maxSessions'",
};

/** Why a server that had agreed has sent the session away. The search cannot know this, and would only say that it finds no server. */
export const departureProblems: Readonly<Partial<Record<LinkEnd, string>>> = {
  failed:
    "'serve' has thrown at the last server, so check that server's log; if this began with a deploy, it may be unable to read the format of the session's state",
  aborted: commitProblems.aborted,
  'state-refused': stateRefusedText,
  rejected:
    "the last server has rejected the session, because it was full or draining, or 'serve' has called session.reject",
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
  explain(lastEnd: LinkEnd, { commitTimeoutMs, silenceTimeoutMs }: Timeouts): string {
    const advice =
      "If the servers have stopped, a message of this session or of another one may be the cause. Dropped connections add up until the oldest message is committed; a short 'maxWaitMs' in session.batches prevents that";
    const causes: Partial<Record<LinkEnd, string>> = {
      'commit-timeout': commitProblems.timeout(commitTimeoutMs),
      failed:
        "'serve' has thrown, so check the servers' logs. Retry temporary errors inside 'serve'. To skip a bad message that can never succeed, commit it; to end the session with a reason, call session.fail",
      aborted: `${commitProblems.aborted}. ${advice}`,
      lost: `the last connection was lost; the network has dropped it, or the server's process or machine has stopped. ${advice}`,
      silent: `the last server was silent for ${silenceTimeoutMs} ms (silenceTimeoutMs); 'serve' may have waited for a database or for a full batch, or the server was blocked or cut off. Raise that option above the longest such wait, or remove it`,
    };
    const cause = causes[lastEnd] ?? 'the last server broke the protocol of commits';
    return `${this.#count} attempts in a row ended without a commit (maxDeliveryAttempts); ${cause}`;
  }
}
