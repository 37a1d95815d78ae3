import type { Host } from '@rserpool/pool-engine';
import type { Wait as Work } from '@rserpool/pool-engine/internal';
import type { GateVerdict } from '@rserpool/runtime';
import type { AdmissionNotice, RequestRefusal, SessionTerms } from '@rserpool/wire';
import type { ApplicationMessage } from '../../messages/application-message.ts';
import type { SessionMetrics } from '../session-metrics.ts';
import { MessageLoad } from './message-load.ts';
import type { HeldSession } from './message-load.ts';
import type { SliceWaiter } from './time-slices.ts';

/** Shares of the time that a client allows. */
const share = {
  /** A request that has waited less gets its chance, however slow the server is. */
  shortWait: 1 / 10,
  /** Kept for the way back. */
  margin: 1 / 20,
  /** A queue for the event loop is no burst if a message has waited this long. */
  standingQueue: 1 / 4,
  /** A request does not join such a queue if it would have waited longer than this in all. */
  longestQueue: 4 / 5,
  /** The time between two notices that a message is held back. */
  holdNotice: 1 / 10,
};
/** A message may take this much longer than is usual. */
const durationSpread = 1.25;

type Terms = Pick<SessionTerms, 'kind' | 'timeoutMs'>;

/** For other streams, and for clients that state no terms, such as RSPLIB's. */
const noTerms: Terms = { kind: 'message', timeoutMs: Infinity };

/** An unread message. They form a list, oldest first. */
interface Arrival {
  readonly message: ApplicationMessage;
  readonly terms: Terms;
  /** See {@link RequestRefusal.messageNumber}. */
  readonly number: number;
  /** When its timeout began at the client, apart from the way here. */
  readonly madeAtMs: number;
  next: Arrival | undefined;
}

/** What the oldest unread message is waiting for, while a loop asks for it. */
type Wait =
  | 'nothing'
  | 'slice'
  /** Its wait is over, and it is about to be judged again. */
  | 'verdict'
  | 'room';

/** What admission needs from a session with or without commits. */
export interface AdmittedSession {
  /** Without commits, only requests may wait, because a message of `send` can be lost as long as it is unread. */
  readonly hasCommits: boolean;
  /** Whether a notice can still reach the client. After that, nothing is held back or refused. */
  canNotify(): boolean;
  notify(notice: AdmissionNotice): void;
  /** Whether the next message would join a batch that the loop is collecting. */
  isInBatch(): boolean;
  /** Asks {@link SessionAdmission.judge} again, if a loop still waits. */
  retry(): void;
}

interface Server {
  readonly host: Host;
  readonly load?: MessageLoad;
  readonly metrics?: SessionMetrics;
}

/**
 * Decides about each message of a session at the moment at which a loop would take it. A request is refused if the server is at its limit,
 * or if its answer would come too late. Any other message is at most held back. `serve` never sees a refused request.
 */
export class SessionAdmission implements SliceWaiter, HeldSession {
  readonly #host: Host;
  readonly #load: MessageLoad;
  readonly #metrics: SessionMetrics | undefined;
  readonly #session: AdmittedSession;
  #terms = noTerms;
  /** How long the next message has waited at the client. */
  #nextWaitedMs = 0;
  #receivedCount = 0;
  #oldest: Arrival | undefined;
  #newest: Arrival | undefined;
  #wait: Wait = 'nothing';
  #holdNoticeAtMs = 0;
  #hasLoopBegun = false;
  #takenCount = 0;
  #finishedAtMs = -Infinity;
  /** Oldest first, also after the session's end. `position` is that of the work's first message among those that were taken. */
  readonly #unfinished: { readonly position: number; readonly work: Work }[] = [];

  constructor({ host, load = new MessageLoad(host), metrics }: Server, session: AdmittedSession) {
    this.#host = host;
    this.#load = load;
    this.#metrics = metrics;
    this.#session = session;
  }

  onTerms(terms: SessionTerms): void {
    this.#terms = { kind: terms.kind, timeoutMs: Math.max(1, terms.timeoutMs) };
    this.#nextWaitedMs = terms.waitedMs;
    this.#metrics?.refusedRequests.add('backlog', terms.refusedCount);
  }

  /** Call it before the message enters the inbox. */
  onArrival(message: ApplicationMessage, nowMs: number): void {
    const hasTerms = message.streamId === 0;
    const arrival = {
      message,
      terms: hasTerms ? this.#terms : noTerms,
      number: hasTerms ? ++this.#receivedCount : 0,
      madeAtMs: nowMs - this.#nextWaitedMs,
      next: undefined,
    };
    if (hasTerms) this.#nextWaitedMs = 0;
    if (this.#newest === undefined) this.#oldest = arrival;
    else this.#newest.next = arrival;
    this.#newest = arrival;
    const opensSession = !this.#hasLoopBegun && this.#oldest === arrival && arrival.terms.kind !== 'message';
    if (opensSession) this.#begin(arrival.terms.timeoutMs, nowMs, true);
  }

  /** A loop asks for a message. Without commits, that finishes the earlier ones. */
  onRead(): void {
    this.#hasLoopBegun = true;
    if (!this.#session.hasCommits && this.#unfinished.length > 0)
      this.onFinished(this.#takenCount, this.#host.nowMs());
  }

  /** The inbox has dropped its unread messages. */
  onUnreadDropped(): void {
    this.#oldest = this.#newest = undefined;
    this.#stopWaiting();
  }

  /** Forgets an unread request. @returns it, or undefined if a loop has taken it. The caller must ask the gate again. */
  withdraw(messageNumber: number): ApplicationMessage | undefined {
    let previous: Arrival | undefined;
    let arrival = this.#oldest;
    while (arrival !== undefined && arrival.number !== messageNumber)
      [previous, arrival] = [arrival, arrival.next];
    if (arrival === undefined) return undefined;
    if (arrival === this.#newest) this.#newest = previous;
    if (previous !== undefined) previous.next = arrival.next;
    else {
      this.#oldest = arrival.next;
      this.#stopWaiting();
      if (this.#takenCount === 0) this.onAllFinished(true); // it has been counted since it arrived
    }
    return arrival.message;
  }

  /** The gate of the inbox. @param message the oldest unread one */
  judge(message: ApplicationMessage): GateVerdict {
    const arrival = this.#oldest;
    if (arrival?.message !== message) return 'take';
    const nowMs = this.#host.nowMs();
    const verdict = this.#verdictOn(arrival, nowMs);
    if (verdict === 'wait') return verdict;
    if (this.#wait !== 'nothing') this.#stopWaiting();
    this.#oldest = arrival.next;
    if (this.#oldest === undefined) this.#newest = undefined;
    if (verdict === 'take') this.#takenCount++;
    return verdict;
  }

  /** The application has finished the first `count` messages that it has taken. */
  onFinished(count: number, nowMs: number, isCutShort = false): void {
    this.#finishedAtMs = nowMs;
    for (let first; (first = this.#unfinished[0]) !== undefined && first.position <= count;) {
      this.#unfinished.shift();
      this.#load.end(first.work, isCutShort, nowMs);
    }
  }

  /** The application has finished all messages that it has taken, or has given them up. */
  onAllFinished(isCutShort = false): void {
    if (this.#unfinished.length > 0) this.onFinished(Infinity, this.#host.nowMs(), isCutShort);
  }

  /** No notice can reach the client any more, so a loop gets the message that is waiting. */
  stopHolding(): void {
    if (this.#wait !== 'nothing') this.#retry();
  }

  onSlice(): void {
    this.#retry();
  }

  onRoom(): void {
    this.#retry();
  }

  onStillHeld(nowMs: number): void {
    const timeoutMs = this.#oldest?.terms.timeoutMs ?? Infinity;
    if (nowMs - this.#holdNoticeAtMs < share.holdNotice * timeoutMs) return;
    this.#holdNoticeAtMs = nowMs;
    this.#session.notify({ type: 'hold' });
  }

  get #awaitsVerdict(): boolean {
    return this.#wait === 'verdict';
  }

  #retry(): void {
    this.#wait = 'verdict';
    this.#session.retry();
    if (this.#awaitsVerdict) this.#stopWaiting(); // no loop asks for the message any more
  }

  #verdictOn(arrival: Arrival, nowMs: number): GateVerdict {
    const session = this.#session;
    const { kind, timeoutMs } = arrival.terms;
    const isRequest = kind !== 'message';
    if (session.isInBatch()) return 'take';
    if (this.#takenCount === 0 && this.#unfinished.length > 0) return this.#verdictOnOpening(arrival, nowMs);
    if (!session.canNotify() || (!isRequest && !session.hasCommits)) return this.#begin(timeoutMs, nowMs);
    if (this.#wait === 'slice' || this.#wait === 'room') return 'wait';
    if (this.#wait === 'nothing' && !this.#load.slices.enter(nowMs)) return this.#awaitSlice(arrival, nowMs);
    if (isRequest) {
      if (this.#isTooLate(arrival, nowMs)) return this.#refuse(arrival, 'too-late');
      return this.#load.admits(timeoutMs, nowMs)
        ? this.#begin(timeoutMs, nowMs)
        : this.#refuse(arrival, 'limit');
    }
    // The unfinished work may be a batch of the application's own, which waits for this message.
    if (this.#unfinished.length > 0) return 'take';
    const hasRoom =
      timeoutMs === Infinity || (!this.#load.hasHeldBefore(this) && this.#load.admits(timeoutMs, nowMs));
    return hasRoom ? this.#begin(timeoutMs, nowMs) : this.#hold(nowMs);
  }

  /** Its work has been counted since it arrived. */
  #verdictOnOpening(arrival: Arrival, nowMs: number): GateVerdict {
    const isOverdue = nowMs - arrival.madeAtMs > (1 - share.margin) * arrival.terms.timeoutMs;
    if (!isOverdue || !this.#session.canNotify()) return 'take';
    this.onAllFinished(true);
    return this.#refuse(arrival, 'too-late');
  }

  #awaitSlice(arrival: Arrival, nowMs: number): GateVerdict {
    const { slices } = this.#load;
    const { kind, timeoutMs } = arrival.terms;
    if (kind !== 'message' && slices.expectedWaitMs > 0) {
      const waitedMs = this.#waitedMs(arrival, nowMs);
      const isStanding = Math.max(waitedMs, slices.longestWaitMs(nowMs)) > share.standingQueue * timeoutMs;
      if (isStanding && waitedMs + slices.expectedWaitMs > share.longestQueue * timeoutMs)
        return this.#refuse(arrival, 'too-late');
    }
    this.#wait = 'slice';
    slices.add(this, nowMs);
    return 'wait';
  }

  #waitedMs({ terms, madeAtMs }: Arrival, nowMs: number): number {
    return nowMs - (terms.kind === 'patient-request' ? Math.max(madeAtMs, this.#finishedAtMs) : madeAtMs);
  }

  #isTooLate(arrival: Arrival, nowMs: number): boolean {
    const { timeoutMs } = arrival.terms;
    const waitedMs = this.#waitedMs(arrival, nowMs);
    if (waitedMs <= share.shortWait * timeoutMs) return false;
    return waitedMs + durationSpread * this.#load.expectedMs(timeoutMs) > (1 - share.margin) * timeoutMs;
  }

  #begin(timeoutMs: number, nowMs: number, isOpening = false): GateVerdict {
    if (timeoutMs === Infinity) return 'take';
    const work = this.#load.begin(timeoutMs, nowMs, isOpening);
    this.#unfinished.push({ position: this.#takenCount + 1, work });
    return 'take';
  }

  #refuse({ number }: Arrival, reason: RequestRefusal['reason']): GateVerdict {
    this.#metrics?.refusedRequests.count(reason);
    this.#session.notify({ type: 'refusal', reason, messageNumber: number });
    return 'skip';
  }

  #hold(nowMs: number): GateVerdict {
    this.#wait = 'room';
    this.#load.hold(this);
    this.onStillHeld(nowMs);
    return 'wait';
  }

  #stopWaiting(): void {
    this.#wait = 'nothing';
    this.#load.slices.remove(this);
    this.#load.release(this);
  }
}
