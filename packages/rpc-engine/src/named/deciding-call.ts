import { backOffMs, withJitterMs } from '@rserpool/pool-engine';
import { callFailures } from '../call-failures.ts';
import type { CallFailure } from '../call-failures.ts';
import type { CallObserver, CallOrder, CallOutcome, CallPosition } from '../client/call-order.ts';
import type { PendingCall } from '../client/pending-call.ts';
import type { FirstCall } from '../server/finished-keys.ts';
import { duplicateKey } from '../server/repeated-key.ts';
import { fromBase64 } from '../value-notes.ts';
import type { CallTry, MissedCalls } from './call-try.ts';
import type { EntryChange } from './entry-access.ts';
import { entryAfter } from './move-writes.ts';
import { callKeyOf, findMovedKey } from './moved-keys.ts';
import type { CallKey } from './moved-keys.ts';
import {
  blockedIn,
  isBlocked,
  journalIsGone,
  leftInConflict,
  outcomeOf,
  refusedMove,
} from './named-failures.ts';
import { finishMethod } from './named-protocol.ts';
import type { OpenedAnswer, Verdict } from './named-protocol.ts';
import { endOf, nextMove } from './next-move.ts';
import type { Move, Standing } from './next-move.ts';
import type { Writer } from './run-writes.ts';
import { callCountOf, isFinishable, isLive, withoutLeases, withTurn } from './session-entry.ts';
import type { CallCount, EndedCall, OpenCall, SessionEntry, UnclaimedCall } from './session-entry.ts';
import { StoreCall } from './store-call.ts';
import type { CallHome } from './store-call.ts';
import { unclaimedLike, withClaimed } from './unclaimed-calls.ts';
import type { QueuedWriter } from './write-queues.ts';

/** How often a waiting call reads the entry: if it goes next, and otherwise. */
const pollMs = { next: { min: 5, max: 50 }, others: { min: 10, max: 250 } };
/** A repeat waits this long for its call to end alone. It then takes the call over, which starts a hanging step again. */
const repeatPatienceMs = 5_000;

/**
 * What a call of a method does between its runs. It reads the entry, and makes the move that {@link nextMove} names.
 *
 * After a run that was overtaken, it decides again. So the entry alone says whether the call has ended, is open, or has to run again.
 * Before the hooks and `owner` have admitted its caller, it only starts the method: it neither writes, nor waits, nor tells what it has read.
 */
export abstract class DecidingCall extends StoreCall implements Writer, QueuedWriter {
  readonly id: string;
  readonly caller: string;
  readonly tries: number;
  isStream = false;
  /** Its steps have come to their end. */
  isFinished = false;
  mayOnlyRead = false;
  isHandedOver = false;
  /** Its caller has lost the connection, or has stopped waiting. */
  isUnattended = false;
  /** Defined if it has failed only for that. Its caller may be able to rule out that the call is one of them. */
  missedCalls: MissedCalls | undefined;
  protected readonly attempt: CallTry;
  protected readonly key: CallKey | undefined;
  readonly #madeAtMs: number;
  protected earlierCalls: CallCount | undefined;
  /** The entry has had it as its open call, and it is not known to have ended. */
  protected isOpen: boolean;
  /** `cancelled`: nobody waits for it, but nobody has stopped it either. */
  protected interruption: 'cancelled' | NonNullable<CallTry['stop']> | undefined;
  /** Among the changes of the session in this holder. `next` holds for one decision. */
  #place: 'none' | 'behind' | 'next' = 'none';
  /** The open call that it has tried to finish, and why that has failed. */
  #finished: { readonly id: string; readonly failure: CallFailure | undefined } | undefined;
  /** The store has had its journal, so a step may have run. */
  hasStoredSteps: boolean;
  #isAdmitted = false;
  #isWriter: boolean;
  #repeats: string | undefined;
  #knownStop: string | undefined;
  #decisions = 0;
  #waits = 0;

  constructor(home: CallHome, order: CallOrder, observer: CallObserver, attempt: CallTry) {
    super(home, order, observer);
    this.attempt = attempt;
    this.caller = attempt.caller;
    this.id = attempt.resumes ?? attempt.caller;
    this.tries = attempt.tries;
    this.earlierCalls = attempt.earlierCalls;
    if (attempt.earlierCalls !== undefined)
      this.access.watchCall(this.id, attempt.earlierCalls, attempt.sinceMs);
    this.#isWriter = attempt.hasLostRace === true;
    this.isOpen = this.hasStoredSteps = attempt.resumes !== undefined;
    this.interruption = attempt.stop;
    this.key = callKeyOf(home.parts, order);
    this.#madeAtMs = this.host.nowMs();
  }

  /** Of the items that its reader has got. */
  abstract get position(): CallPosition;

  /** The call at the servers, in its last run. */
  abstract get pending(): PendingCall | undefined;

  /** @param journal of the open call, if it has taken that over */
  protected abstract startRun(journal: readonly string[] | undefined): void;

  /** The entry names it among the calls that have ended. */
  get hasEnded(): boolean {
    return endOf(this.access.entry, this) !== undefined;
  }

  get isCancelled(): boolean {
    return this.interruption !== undefined;
  }

  get isStopped(): boolean {
    return typeof this.interruption === 'object';
  }

  /** A page that reads a stream to its end shows it to the user, whoever has begun it. */
  get lacksCaller(): boolean {
    const { resumes, isRepeat, finishes } = this.attempt;
    const isResumed = resumes !== undefined && isRepeat !== true;
    if (!this.isStream) return isResumed || this.isUnattended;
    return finishes !== undefined || (isResumed && this.order.page === undefined);
  }

  /** It has the method and input of an open call, and so waits for that or continues it. */
  protected get isRepeat(): boolean {
    return this.#repeats !== undefined || this.attempt.isRepeat === true;
  }

  /** @returns the call that this one may be the repeat of, although its caller has not got that one's answer */
  findUnclaimed(fingerprints: readonly string[]): UnclaimedCall | undefined {
    const calls = unclaimedLike(this.access.entry, fingerprints, this.nowMs);
    return calls.find(({ id }) => !this.home.knowsAsDone(id));
  }

  get isAwaited(): boolean {
    return this.access.entry.next !== undefined || this.home.parts.writers.hasWaiters(this.home.id);
  }

  onQueueMoved(entry: SessionEntry, isFirst: boolean): void {
    if (this.#place !== 'behind') return;
    this.access.checkEndedCalls(entry);
    if (!isFirst) return;
    this.#place = 'next';
    this.readNow();
  }

  joinWriters(): boolean {
    return this.home.parts.writers.join(this.home.id, this);
  }

  /** The store has its claim, so the hooks have admitted its caller. */
  protected onClaimed(): void {
    this.isOpen = this.#isAdmitted = this.hasStoredSteps = true;
  }

  protected decide(): void {
    const { entry } = this.access;
    this.earlierCalls ??= callCountOf(entry);
    const mayOverrideStop = this.attempt.resumes === undefined || this.attempt.resumesStopped === true;
    if (this.#decisions++ === 0 && this.tries === 0 && mayOverrideStop && entry.open?.isStopped === true)
      this.#knownStop = entry.open.caller;
    const standing = this.#standing;
    const move = nextMove(entry, standing, this.nowMs);
    this.mayOnlyRead = standing.mayBeForgotten;
    this.#place = 'none';
    if (move.type === 'start') this.#checkKey();
    else if (move.type === 'conclude') this.#conclude(move.ended);
    else if (this.#isAdmitted || this.#isOutOfDate(move)) this.#make(move);
    else this.#check(undefined, () => this.#make(move));
  }

  /** Others need not wait for its leases to expire. */
  protected override get lastChange(): EntryChange {
    return (entry) => withoutLeases(entry, this.holder, this.isHandedOver);
  }

  protected get holdsCall(): boolean {
    return this.access.entry.open?.holder === this.holder;
  }

  get #standing(): Standing {
    const { id, caller, tries, holder, access } = this;
    const stop = typeof this.interruption === 'object' ? this.interruption : undefined;
    return {
      ...{ id, caller, tries, holder },
      purpose: stop === undefined ? 'call' : stop.leftAt === undefined ? 'stop' : 'leave',
      mayBeForgotten: this.isOpen || access.doubt === 'lasting' || access.hasMissedCalls,
      mayBeSubscription: this.position.items > 0 && !this.isOpen && !this.#isWriter && stop === undefined,
      mayAwaitStream: id !== caller && this.pending === undefined && this.position.items === 0,
      isUnattended: this.isUnattended,
      knownStop: this.#knownStop,
      isWriter: this.#isWriter,
      isNextInQueue: this.#place === 'next',
      mayInterrupt: this.isRepeat && this.host.nowMs() - this.#madeAtMs >= repeatPatienceMs,
      repeats: this.#repeats,
    };
  }

  /** A page can mostly go on once it learns the time, or that its entry is gone. Neither is a secret, so the hooks need not be asked. */
  #isOutOfDate(move: Move): boolean {
    const isBehind = this.attempt.sinceMs === undefined || this.access.wasRemoved;
    return this.order.page !== undefined && isBehind && this.#hasOnlyMissedCalls(move);
  }

  #hasOnlyMissedCalls(move: Move): boolean {
    return (
      move.type === 'fail' && move.reason === 'forgotten' && !this.isOpen && this.access.doubt === 'none'
    );
  }

  /** The reader of that stream may be waiting for this call. */
  #isBehindOwnStream(open: OpenCall): boolean {
    const isOwn = this.home.has(open.holder) || open.caller === this.attempt.ownStream;
    return open.isStream && !open.isStopped && isLive(open, this.nowMs) && isOwn;
  }

  /** Its run has met another call's steps, and has changed nothing. */
  protected onOtherCall(open: OpenCall, verdict: Verdict, outcome: CallOutcome): void {
    if (verdict === 'repeats' && !this.#isBehindOwnStream(open)) {
      this.#repeats = open.id;
      this.startOver();
    } else if ('failure' in outcome && isBlocked(outcome.failure)) this.#onBlocked(open, outcome);
    else this.end(outcome);
  }

  /** A change has met the open call. It waits while that runs, and otherwise tries once to finish it. */
  #onBlocked(open: OpenCall, outcome: Extract<CallOutcome, { failure: CallFailure }>): void {
    const mayHaveRun = isLive(open, this.nowMs) || (open.untilMs > 0 && !this.#isWriter);
    const tried = this.#finished?.id === open.id ? this.#finished : undefined;
    const { id, parts } = this.home;
    if (mayHaveRun && !this.#isBehindOwnStream(open)) this.startOver();
    else if (tried !== undefined || !isFinishable(open, this.nowMs) || this.isCancelled) {
      const listed = this.order.page && parts.pageMethods?.listed;
      this.end({ ...outcome, failure: blockedIn(id, outcome.failure, listed, tried?.failure) });
    } else if (this.joinWriters()) this.#finish(open);
    else this.startOver();
  }

  #finish({ id }: OpenCall): void {
    const { meta, page, maxDeliveryAttempts } = this.order;
    const { context } = this.observer;
    const onEnd = (outcome: CallOutcome): void => {
      this.#finished = { id, failure: 'failure' in outcome ? outcome.failure : undefined };
      if (this.progress !== 'ended') this.readNow();
    };
    this.#isAdmitted = this.#isWriter = true;
    this.pause();
    const order = { method: finishMethod, meta, page, maxDeliveryAttempts };
    this.home.sibling().upkeep(order, { ...(context && { context }), onEnd });
  }

  /** Its run has not counted. */
  protected startOver(): void {
    this.#isAdmitted = this.#isWriter = true;
    if (this.isClosing) this.fail(callFailures.closed);
    else if (!this.isCancelled || (this.isStopped && (this.isOpen || this.order.page !== undefined)))
      this.decide();
    else if (this.isOpen) this.fail(callFailures.withdrawn);
    else this.end(leftInConflict(this.order.method));
  }

  #make(move: Exclude<Move, { type: 'start' | 'conclude' }>): void {
    if (move.type === 'queue' && !this.joinWriters()) {
      this.#place = 'behind';
      return this.pause();
    }
    if (move.type === 'wait' || move.type === 'queue') return this.#wait(move.type);
    if (move.type === 'fail') {
      const publicCount = this.access.wasRemoved ? { count: 0 } : undefined;
      const endedCalls = this.#isAdmitted ? callCountOf(this.access.entry) : publicCount;
      if (this.#hasOnlyMissedCalls(move)) this.missedCalls = { endedCalls, hasLostRace: this.#isWriter };
      this.isOpen = move.reason === 'stopped' || move.reason === 'not-stoppable';
      return this.end(refusedMove(move.reason, this.order.method));
    }
    const change = (entry: SessionEntry): SessionEntry | undefined => {
      const now = nextMove(entry, this.#standing, this.nowMs);
      return now.type === move.type ? entryAfter(now, entry, this) : undefined;
    };
    this.access.update(change, () => {
      const { open } = this.access.entry;
      if (move.type !== 'take-over' || open?.holder !== this.holder) return this.decide();
      this.isOpen = this.hasStoredSteps = true;
      this.access.readJournal(open, (journal) => this.#continue(open, journal));
    });
  }

  /** Takes the next turn if that is free, and reads the entry again after a pause. */
  #wait(type: Move['type']): void {
    const { holder, access } = this;
    const takeTurn: EntryChange = (entry) => withTurn(entry, holder, this.nowMs);
    access.update(takeTurn, () => {
      if (nextMove(access.entry, this.#standing, this.nowMs).type !== type) return this.decide();
      const delays = access.entry.next?.holder === holder ? pollMs.next : pollMs.others;
      this.readAgain(withJitterMs(backOffMs(delays, this.#waits++), this.host));
    });
  }

  /** The servers know the newest keys, and the store the older ones. */
  #checkKey(): void {
    const [key, { access, order }] = [this.key, this];
    if (key === undefined) return this.startRun(undefined);
    const refuse = (first: FirstCall): void => {
      const failure = duplicateKey(order.method, first, order.hasParent === true || !order.isKeyChosen);
      this.#check(undefined, () => this.end({ failure, done: failure.done === 'yes' || undefined }));
    };
    access.perform<FirstCall | undefined>(
      (onResult) => findMovedKey(this.home.parts, access.entry, key, onResult),
      (first) => (first === undefined ? this.startRun(undefined) : refuse(first)),
    );
  }

  #continue(open: OpenCall, journal: readonly string[] | undefined): void {
    // A Stop has come meanwhile.
    if (open.isStopped !== this.isStopped) this.decide();
    else if (journal !== undefined) this.startRun(journal);
    else
      this.access.read(() => (this.holdsCall ? this.fail(journalIsGone(this.order.method)) : this.decide()));
  }

  #conclude(ended: EndedCall): void {
    const { method } = this.order;
    this.#check(ended.answer, (answer) => {
      this.isFinished = this.isOpen;
      this.isOpen = false;
      const isComplete = this.isStopped && (ended.outcome === 'returned' || ended.outcome === 'stopped');
      const outcome = isComplete
        ? { result: undefined }
        : outcomeOf(ended, answer, method, this.position.items);
      this.access.update(
        (entry) => (this.lacksCaller || this.isStopped ? undefined : withClaimed(entry, ended.id)),
        () => this.end(outcome),
      );
    });
  }

  #check(sealedAnswer: string | undefined, onAdmitted: (answer: OpenedAnswer | undefined) => void): void {
    const { method, page } = this.order;
    const named = { call: this.id, checks: true, isOfPage: page && true };
    this.ask({ method, input: sealedAnswer && fromBase64(sealedAnswer), named }, ({ result }) => {
      this.#isAdmitted = true;
      onAdmitted(result as OpenedAnswer | undefined);
    });
  }
}
