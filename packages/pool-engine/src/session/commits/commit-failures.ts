import { stateRefusedText } from '../cookies/state-refusals.ts';
import type { StateVerdict } from '../cookies/state-refusals.ts';
import type { DepartureKind } from '../losses/session-quarantine.ts';
import type { FailoverReason } from '../session-handler.ts';
import type { LinkEnd } from './commit-link.ts';

interface Consequences {
  readonly reason: FailoverReason;
  /** Set if the session's work may be the cause, so that the end can count towards `maxDeliveryAttempts`. */
  readonly failure?: 'crash' | 'exception';
  /** Whether the registrar should check the server. */
  readonly isReported: boolean;
}

interface Timeouts {
  readonly commitTimeoutMs: number;
  readonly silenceTimeoutMs: number;
}

export const consequencesOf: Readonly<Record<LinkEnd, Consequences>> = {
  lost: { reason: 'lost', failure: 'crash', isReported: true },
  aborted: { reason: 'aborted', failure: 'crash', isReported: true },
  failed: { reason: 'aborted', failure: 'exception', isReported: true },
  silent: { reason: 'silent', failure: 'crash', isReported: true },
  'commit-timeout': { reason: 'silent', failure: 'crash', isReported: false },
  misbehaved: { reason: 'misbehaved', failure: 'crash', isReported: false },
  closed: { reason: 'closed', isReported: false },
  requested: { reason: 'requested', isReported: false },
  'request-timeout': { reason: 'requested', isReported: false },
  rejected: { reason: 'rejected', isReported: false },
  'state-refused': { reason: 'rejected', isReported: false },
  'state-misread': { reason: 'misbehaved', isReported: false },
  'not-resumable': { reason: 'rejected', isReported: false },
  'no-commits': { reason: 'rejected', isReported: false },
  'hello-ignored': { reason: 'silent', isReported: false },
  'no-welcome': { reason: 'silent', failure: 'crash', isReported: false },
  'wrong-pool': { reason: 'rejected', isReported: true },
};

/** Whether the server has shown that it has no commits. */
export function lacksCommits(end: LinkEnd): boolean {
  return end === 'no-commits' || end === 'hello-ignored';
}

/** @param hasAgreed whether the server had agreed to commits */
export function departureKindOf(end: LinkEnd, hasAgreed: boolean): DepartureKind {
  if (!hasAgreed || consequencesOf[end].reason === 'rejected') return 'not-taken';
  return end === 'silent' || end === 'commit-timeout' || end === 'request-timeout' ? 'timeout' : 'other';
}

/** For how long a server had sent nothing when the client left it. */
export function silenceBeforeMs(end: LinkEnd, { commitTimeoutMs, silenceTimeoutMs }: Timeouts): number {
  if (end === 'silent') return silenceTimeoutMs;
  return end === 'commit-timeout' ? commitTimeoutMs : 0;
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
    `the server has committed no message for ${timeoutMs} ms; 'serve' must pass every message to session.commit, including those that arrive during a job with checkpoints. If a batch is slow or large, or 'serve' waits for a database, raise 'commitTimeoutMs' or 'maxQueuedBytes'`,
  unreadReplies: (timeoutMs: number): string =>
    `commits have waited behind unread replies for ${timeoutMs} ms; read the session with 'for await' while you send, or commit without a reply`,
} as const;

/** The same for a link that has ended before the server agreed. */
const greetingProblems: Readonly<Partial<Record<LinkEnd, string>>> = {
  'no-commits': commitProblems.notAgreed,
  'no-welcome': commitProblems.noWelcome,
  'hello-ignored': commitProblems.helloIgnored,
  'not-resumable': commitProblems.notResumable,
  'state-refused': stateRefusedText,
  rejected:
    "the last server was full or draining; add servers, or raise their 'maxSessions' or their heap. The server's log says why",
};

/** @param isPoolKnown whether a server has agreed before. The pool then has commits, so a silent server is only slow. */
export function greetingProblem(end: LinkEnd, isPoolKnown: boolean): string | undefined {
  return end === 'no-welcome' && isPoolKnown ? commitProblems.slowServer : greetingProblems[end];
}

/** Why a server that had agreed has sent the session away. The search cannot know this, and would only say that it finds no server. */
export const departureProblems: Readonly<Partial<Record<LinkEnd, string>>> = {
  failed:
    "'serve' has thrown at the last server, or returned without committing, so check that server's log; if this began with a deploy, it may be unable to read the format of the session's state",
  aborted: commitProblems.aborted,
  'state-refused': stateRefusedText,
  rejected:
    "the last server has rejected the session, because it was full or draining, or 'serve' has called session.reject",
};

/** How the last server of a session that gives up has failed, and what to do. */
export function lastLossText(end: LinkEnd, { commitTimeoutMs, silenceTimeoutMs }: Timeouts): string {
  const causes: Partial<Record<LinkEnd, string>> = {
    'commit-timeout': commitProblems.timeout(commitTimeoutMs),
    'no-welcome':
      "the last server has not confirmed the session's state in time; restoring it may block the server",
    failed:
      "'serve' has thrown, or returned without committing, so check the servers' logs. Retry errors that last longer than a few seconds inside 'serve'. To skip a bad message that can never succeed, commit it; to end the session with a reason, call session.fail",
    aborted: commitProblems.aborted,
    lost: "the last connection was lost; the network has dropped it, or the server's process or machine has stopped",
    silent: `the last server was silent for ${silenceTimeoutMs} ms (silenceTimeoutMs); 'serve' may have waited for a database or for a full batch, or the server was blocked or cut off. Raise that option above the longest such wait, or remove it`,
  };
  return causes[end] ?? 'the last server broke the protocol of commits';
}
