import type { Host } from '../../port/host.ts';
import { recoveryMs } from '../losses/poison-rule.ts';
import { streamProgressMs } from '../losses/quarantine.ts';
import type { SessionQuarantine } from '../losses/session-quarantine.ts';
import type { SessionElement } from '../search/element-connection.ts';
import type { CommitLog } from './commit-log.ts';

/**
 * A crash takes the server's last commits and checkpoints with it, but only those of some milliseconds, since a server lets its event loop
 * run between messages. So what the next server records after this time is new, and no replay of the way to that crash.
 */
const replayMs = 1_000;

/** What `serve` does, as far as the client knows. */
type Activity =
  /** It was given neither a state nor a message, and has sent nothing. */
  | 'new'
  /** It restores the state, or continues after a commit, perhaps with a long job. */
  | 'busy'
  /** It waits for the next message. */
  | 'idle'
  /** It has sent a message although it waits, as a subscription does. */
  | 'sending';

/** The session's time at one server, from when that server was given the state. */
interface Visit {
  readonly element: SessionElement;
  readonly beganAtMs: number;
  activity: Activity;
  wasIdle: boolean;
  hasCommitted: boolean;
  /** The messages that the server has sent, other than replies. */
  resultCount: number;
  /** Whether the server has shown that it is past the work of the earlier losses. */
  hasMovedOn: boolean;
  /** 'lasting' once the state or the log has advanced after {@link replayMs}. */
  progress: 'none' | 'early' | 'lasting';
}

/** How a visit has ended. */
export interface VisitEnd {
  /** Undefined if the server has not failed. */
  readonly failure: 'crash' | 'exception' | undefined;
  /** Whether the connection has ended without a word from the server, and before any timeout of the session. */
  readonly hasBroken: boolean;
  /** Whether the application has declared that the server owes it a message. */
  readonly awaitsReply: boolean;
  /** For how long the client had heard nothing. */
  readonly silentMs: number;
}

/**
 * Decides which failures of servers count against a session with commits, and what is progress.
 *
 * A server has work of the session while a message is uncommitted, and also while `serve` restores the state or runs a job. The session
 * is no suspect any more when a server is past that work: it waits for the next message, or commits one that the lost servers did not have. The
 * commit of the suspected message is not enough, because that message may start the job that crashes.
 */
export class CommitLosses {
  readonly #host: Host;
  readonly #log: CommitLog;
  readonly #quarantine: SessionQuarantine;
  #visit: Visit | undefined;
  /** How many of the oldest uncommitted messages may have caused the last loss. */
  #suspectCount = 0;
  #committedCount = 0;
  /** Whether a server has ever sent a message outside a commit. */
  #hasReceived = false;
  /** The last checkpoint of a job that runs beside a waiting loop. Such a session is not idle, whatever its next server says. */
  #backgroundJobAtMs = -Infinity;

  constructor(host: Host, log: CommitLog, quarantine: SessionQuarantine) {
    this.#host = host;
    this.#log = log;
    this.#quarantine = quarantine;
  }

  /** A server has answered the Hello, and was sent the state if there is one. */
  onVisit(element: SessionElement, hasState: boolean): void {
    this.#quarantine.onServerReached();
    this.#suspectCount = Math.min(this.#suspectCount, this.#log.length); // requests may have been withdrawn
    this.#visit = {
      element,
      beganAtMs: this.#host.nowMs(),
      activity: hasState ? 'busy' : 'new',
      wasIdle: false,
      hasCommitted: false,
      resultCount: 0,
      hasMovedOn: false,
      progress: 'none',
    };
  }

  onCommit(count: number): void {
    const visit = this.#visit;
    if (visit === undefined) return;
    this.#noteProgress(visit);
    this.#quarantine.onProgress(this.#mayBeReplay(visit) ? 'replay' : 'state');
    const isInBacklog = this.#log.length > 0 && visit.progress === 'lasting';
    visit.hasMovedOn ||= this.#suspectCount === 0 || isInBacklog;
    visit.hasCommitted = true;
    visit.activity = 'busy';
    this.#suspectCount = Math.max(0, this.#suspectCount - count);
    this.#committedCount += count;
    this.#quarantine.onAnswered();
  }

  /** It shows that a job runs, even if the state is the same. */
  onCheckpoint(): void {
    const visit = this.#visit;
    if (visit?.activity === 'new') visit.activity = 'busy';
    else if (visit?.activity !== 'busy') this.#backgroundJobAtMs = this.#host.nowMs();
  }

  /** The state has changed without a commit. That says nothing of a suspected message, which the server may be about to read. */
  onProgress(): void {
    const visit = this.#visit;
    if (visit === undefined) return;
    this.#noteProgress(visit);
    if (!this.#mayBeReplay(visit)) this.#quarantine.onProgress('state');
  }

  /** Output says nothing of an uncommitted message. Nor does a greeting, which each server may send before it crashes. */
  onResult(): void {
    const visit = this.#visit;
    if (visit === undefined) return;
    const isGreeting = ++visit.resultCount === 1 && this.#host.nowMs() - visit.beganAtMs < replayMs;
    if (this.#log.sentCount === 0 && !isGreeting) this.#quarantine.onProgress('output');
  }

  /** A message that belongs to no commit. */
  onMessage(): void {
    this.#hasReceived = true;
    this.onResult();
    const visit = this.#visit;
    if (visit?.activity === 'new') visit.activity = 'busy';
    else if (visit?.activity === 'idle' && this.#log.sentCount === 0) visit.activity = 'sending';
  }

  onIdle(): void {
    const visit = this.#visit;
    if (visit === undefined) return;
    const hasCrossedMessage = this.#log.length > 0;
    if (hasCrossedMessage) {
      // Before a commit, the server may only be waiting for the message that made the last one throw.
      visit.hasMovedOn ||= visit.hasCommitted && this.#suspectCount === 0;
      return;
    }
    visit.activity = 'idle';
    visit.wasIdle = true;
  }

  /** Call it before the log is rewound. @returns whether the end counts as a loss */
  onVisitEnded(end: VisitEnd): boolean {
    const visit = this.#visit;
    this.#visit = undefined;
    if (visit === undefined) return false;
    const { sentCount } = this.#log;
    const hasJob = this.#host.nowMs() - this.#backgroundJobAtMs < recoveryMs;
    const mayBeIdle = !hasJob && !end.awaitsReply && end.failure !== 'exception';
    const isIdle = mayBeIdle && (visit.activity === 'idle' || visit.activity === 'new');
    const hasWork = sentCount > 0 || end.failure === 'exception' || !isIdle;
    const hasRested = mayBeIdle && visit.wasIdle && visit.activity !== 'sending';
    if (hasRested || (visit.hasMovedOn && !hasJob)) this.#quarantine.startAgain();
    else if (this.#suspectCount === 0) this.#noteService(visit, end);
    if (end.failure === undefined || !hasWork) return false;

    // A minute of service excuses a job or a stream, but not the message that has just arrived.
    if (sentCount > 0 && this.#quarantine.lossCount === 0) this.#quarantine.startAgain();
    const { element, beganAtMs: givenAtMs } = visit;
    const doubt = {
      element,
      givenAtMs,
      hasProgressed: this.#hasProgressed(visit),
      hasTimedOut: !end.hasBroken,
    };
    this.#quarantine.onLoss({
      elementId: element.elementId,
      kind: end.failure,
      work: this.#workText,
      doubt: end.failure === 'crash' ? doubt : undefined,
    });
    // All commits arrive before the report of an exception, so any further commit is progress.
    this.#suspectCount = end.failure === 'exception' ? 0 : sentCount;
    return true;
  }

  get #workText(): string {
    const { oldest, sentCount } = this.#log;
    if (oldest === undefined || sentCount === 0) return "the session's job, stream or state";
    const message = `message ${this.#committedCount + 1} of the session (${oldest.data.length} bytes)`;
    return sentCount === 1 ? message : `${message} or one of the ${sentCount - 1} after it`;
  }

  get #isStream(): boolean {
    return this.#hasReceived || this.#committedCount + this.#log.length === 0;
  }

  #mayBeReplay(visit: Visit): boolean {
    return this.#suspectCount > 0 && visit.progress === 'early';
  }

  #noteProgress(visit: Visit): void {
    if (visit.progress === 'lasting') return;
    visit.progress = this.#host.nowMs() - visit.beganAtMs >= replayMs ? 'lasting' : 'early';
  }

  #hasProgressed({ progress, beganAtMs }: Visit): boolean {
    const hasLasted = this.#host.nowMs() - beganAtMs >= streamProgressMs;
    return progress === 'lasting' || (this.#isStream && this.#log.sentCount === 0 && hasLasted);
  }

  #noteService(visit: Visit, { silentMs }: VisitEnd): void {
    const hasServed = visit.progress !== 'none' || visit.wasIdle || this.#isStream;
    if (hasServed) this.#quarantine.onCarried(Math.max(0, this.#host.nowMs() - visit.beganAtMs - silentMs));
  }
}
