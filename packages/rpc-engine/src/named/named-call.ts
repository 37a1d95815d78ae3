import type { LossCounts } from '@rserpool/pool-engine/internal';
import { backOffMs, withJitterMs } from '@rserpool/pool-engine';
import type { Timer } from '@rserpool/pool-engine';
import { abortedMidway, callFailures, diverged } from '../call-failures.ts';
import type { CallObserver, CallOrder, CallOutcome, CallPosition } from '../client/call-order.ts';
import type { PendingCall } from '../client/pending-call.ts';
import { graceMs } from '../server/client-link.ts';
import { maxRememberedKeys } from '../server/finished-keys.ts';
import { fromBase64 } from '../value-notes.ts';
import type { CallTry, MissedCalls } from './call-try.ts';
import type { EntryChange } from './entry-access.ts';
import { entryAfter } from './move-writes.ts';
import { blockedIn, leftInConflict, outcomeOf, refusedMove } from './named-failures.ts';
import type { OpenedAnswer } from './named-protocol.ts';
import { NamedRun } from './named-run.ts';
import type { RunEnd, RunOwner } from './named-run.ts';
import { endOf, nextMove } from './next-move.ts';
import type { Move, Standing } from './next-move.ts';
import { callCountOf, isLive, withTurn } from './session-entry.ts';
import type { CallCount, EndedCall, OpenCall, SessionEntry } from './session-entry.ts';
import { StoreCall } from './store-call.ts';
import type { CallHome } from './store-call.ts';

/** How often a waiting call reads the entry: if it goes next, and otherwise. */
const pollMs = { next: { min: 5, max: 50 }, others: { min: 10, max: 250 } };
/** Giving up would discard the outcomes of running steps. */
const stepsPatienceMs = 30_000;

/**
 * The holder's state machine of a call in a named session. It reads the entry, and makes the move that {@link nextMove} names:
 *
 *     queued → deciding ⇄ running → ended       `deciding` includes waiting, checks at the servers, and taking a lease
 *
 * After a run that was overtaken, it decides again. So the entry alone says whether the call has ended, is open, or has to run again.
 * Before the hooks and `owner` have admitted its caller, it only starts the method: it neither writes, nor waits, nor tells what it has read.
 */
export class NamedCall extends StoreCall implements RunOwner {
  readonly id: string;
  readonly caller: string;
  readonly tries: number;
  isStream = false;
  /** Its steps have come to their end. */
  isFinished = false;
  /** The store has a state that this try has changed. */
  hasChanged = false;
  itemsRead: number | undefined;
  mayOnlyRead = false;
  isHandedOver = false;
  /** Its caller has lost the connection. */
  isUnattended = false;
  /** Defined if it has failed only for that. Its caller may be able to rule out that the call is one of them. */
  missedCalls: MissedCalls | undefined;
  readonly #attempt: CallTry;
  #earlierCalls: CallCount | undefined;
  /** The entry has had it as its open call, and it is not known to have ended. */
  #isOpen: boolean;
  #run: NamedRun | undefined;
  #lastPending: PendingCall | undefined;
  /** Of the items that its reader has got. */
  #position: CallPosition;
  /** Items that its reader is through with. Undefined until it reads the call as a stream. */
  #taken: number | undefined;
  /** `cancelled`: nobody waits for it, but nobody has stopped it either. */
  #interruption: 'cancelled' | NonNullable<CallTry['stop']> | undefined;
  #grace: Timer | undefined;
  #isStopStored = false;
  #hasStoredSteps: boolean;
  #hasReachedLeftItem = false;
  #isAdmitted = false;
  #isWriter: boolean;
  #repeats: string | undefined;
  #knownStop: string | undefined;
  #decisions = 0;
  #runs = 0;
  #waits = 0;

  constructor(home: CallHome, order: CallOrder, observer: CallObserver, attempt: CallTry) {
    super(home, order, observer);
    this.#attempt = attempt;
    this.caller = attempt.caller;
    this.id = attempt.resumes ?? attempt.caller;
    this.tries = attempt.tries;
    this.#earlierCalls = attempt.earlierCalls;
    if (attempt.earlierCalls !== undefined)
      this.access.watchCall(this.id, attempt.earlierCalls, attempt.sinceMs);
    this.#isWriter = attempt.hasLostRace === true;
    this.#isOpen = this.#hasStoredSteps = attempt.resumes !== undefined;
    this.#position = attempt.position ?? { attempts: 0, items: 0 };
    this.#interruption = attempt.stop;
    this.itemsRead = attempt.itemsRead;
  }

  /** The call at the servers, in its last run. */
  get pending(): PendingCall | undefined {
    return this.#lastPending;
  }

  get position(): CallPosition {
    return this.#position;
  }

  /** The servers that all its tries have lost. */
  get losses(): LossCounts | undefined {
    return this.#lastPending?.lossCounts ?? this.#attempt.losses;
  }

  /** What this holder needs to try the call again, once this try has ended. */
  get nextTry(): CallTry {
    const { caller, tries, position, losses } = this;
    return { ...this.#attempt, caller, tries: tries + 1, earlierCalls: this.#earlierCalls, position, losses };
  }

  /** It has steps, of which the store may know, and has not ended. */
  get isUnfinished(): boolean {
    return this.#isOpen || (this.#run?.writes.claim ?? 'none') !== 'none';
  }

  /** The store has had its journal, so a step may have run. */
  get hasStoredSteps(): boolean {
    return this.#hasStoredSteps;
  }

  /** The entry names it among the calls that have ended. */
  get hasEnded(): boolean {
    return endOf(this.access.entry, this) !== undefined;
  }

  get isCancelled(): boolean {
    return this.#interruption !== undefined;
  }

  get isStopped(): boolean {
    return typeof this.#interruption === 'object';
  }

  override get patienceMs(): number {
    return Math.max(
      super.patienceMs,
      this.#run?.writes.claim === 'held' && !this.isClosing ? stepsPatienceMs : 0,
    );
  }

  override get obstacle(): string | undefined {
    return super.obstacle ?? this.#run?.obstacle;
  }

  /** What a cancelled call still changes must count before the session's next call, but that does not wait for a running step. */
  blocks(later: StoreCall): boolean {
    if (!this.isCancelled) return later instanceof NamedCall && !this.isStream;
    const pending = this.#run?.pending;
    if (this.#run?.isEnding === true) return true;
    if (pending?.journal === undefined)
      return this.isUnfinished || !this.isStream || pending?.paced === 'changed';
    return this.isStopped && (pending.endsAtDeparture || !this.#isStopStored);
  }

  // What its application does. The methods are those of a PendingCall.

  expectStream(): void {
    this.#taken ??= this.#position.items;
    this.#run?.pending.expectStream();
  }

  giveCredit(taken: number): void {
    this.#taken = taken;
    this.#run?.pending.giveCredit(taken);
  }

  confirmRead(items: number): void {
    this.itemsRead = items;
    this.#run?.confirmRead(items);
  }

  wouldDepart(isStream: boolean): boolean {
    const run = this.#run;
    if (run === undefined || !this.isUnfinished) return false;
    return run.pending.isFinished || run.pending.wouldDepart(isStream);
  }

  stop(asked: number | undefined, reason?: 'cancelled' | 'timeout'): void {
    if (this.isCancelled || this.progress === 'ended') return;
    const run = this.#run;
    const items = Math.min(asked ?? 0, this.#position.items);
    this.#interruption = { items };
    if (run === undefined) {
      // The call that it waits for is its own, so its next decision stops that.
      if (!this.#isOpen || this.progress === 'queued') this.fail(callFailures.withdrawn);
    } else if (this.#hasOnlyAskedForSteps(run)) this.fail(callFailures.withdrawn);
    else if (!run.isEnding) {
      run.pending.stop(asked === undefined ? asked : items, reason);
      if (this.isUnfinished) run.writeNow();
    }
    this.home.pump();
  }

  /** Nobody waits for it any more. With steps, it stays unfinished. */
  cancel(_asked?: undefined, reason?: 'cancelled' | 'timeout'): void {
    const run = this.#run;
    this.#interruption ??= 'cancelled';
    if (run === undefined || this.#hasOnlyAskedForSteps(run)) this.fail(callFailures.withdrawn);
    else if (!run.isEnding) run.pending.cancel(undefined, reason);
    this.home.pump();
  }

  /** Closes it for a caller who continues elsewhere. Without the lease, changes that wait for the call would fail in the meantime. */
  handOver(onEnd: () => void): void {
    this.isHandedOver = true;
    this.close(onEnd);
  }

  /** Its caller has lost the connection, and may stop or retry it at another holder. */
  expectTakeover(): void {
    this.isUnattended = true;
    this.#run?.writeNow();
    this.#run?.watch();
  }

  /** A later call of the same session object waits for it. As at a server, a cancelled handler without steps gets a grace period. */
  giveWay(): void {
    if (!this.isCancelled || this.isUnfinished) return;
    this.#grace ??= this.host.setTimer(graceMs.blocking, () => {
      if (this.#run?.isEnding === false) this.end({ failure: abortedMidway(), done: undefined });
    });
  }

  // What its run says.

  onStream(): void {
    if (this.isStream) return;
    this.isStream = true;
    this.observer.onStream?.();
    this.home.pump();
  }

  onItem(value: unknown, position: CallPosition): void {
    const stop = this.#interruption;
    if (stop === undefined) {
      this.#position = position;
      this.observer.onItem?.(value);
    } else if (typeof stop === 'object' && stop.leftAt !== undefined) {
      if (position.checksum === stop.leftAt) this.#hasReachedLeftItem = true;
      if (this.#hasReachedLeftItem) this.#run?.pending.stop(position.items);
      else this.fail(diverged(this.order.method, position.items));
    }
  }

  onStored(hasGrown: boolean): void {
    this.#isOpen = this.#isAdmitted = this.#hasStoredSteps = true;
    this.#isStopStored = this.access.entry.open?.isStopped === true;
    if (hasGrown) this.observer.onJournal?.();
    this.observer.onStepStatus?.(this.access.entry.open?.steps);
    this.home.pump();
  }

  onRunEnd(end: RunEnd): void {
    const { pending, writes } = this.#run ?? {};
    this.#run = undefined;
    this.#isOpen ||= writes?.claim === 'held';
    if (end.type === 'overtaken') return this.#startOver();
    const { outcome, verdict, open } = end;
    this.isFinished = pending?.isFinished === true;
    this.hasChanged = verdict === 'changed' || verdict === 'deleted';
    this.#isOpen &&= !this.isFinished;
    const isBlocked = 'failure' in outcome && outcome.failure.code === callFailures.unfinished;
    if (verdict === undefined || open === undefined || this.#isOpen || this.isFinished) this.end(outcome);
    else if (verdict === 'repeats' && !this.#isBehindOwnStream(open)) {
      this.#repeats = open.id;
      this.#startOver();
    } else if (!isBlocked) this.end(outcome);
    else if (open.untilMs > 0 && !this.#isWriter && !this.#isBehindOwnStream(open)) this.#startOver();
    else if (isLive(open, this.nowMs) && !this.#isBehindOwnStream(open)) this.#startOver();
    else this.end({ ...outcome, failure: blockedIn(this.home.id, outcome.failure) });
  }

  protected decide(): void {
    const { entry } = this.access;
    this.#earlierCalls ??= callCountOf(entry);
    const mayOverrideStop = this.#attempt.resumes === undefined || this.#attempt.resumesStopped === true;
    if (this.#decisions++ === 0 && this.tries === 0 && mayOverrideStop && entry.open?.isStopped === true)
      this.#knownStop = entry.open.caller;
    const standing = this.#standing;
    const move = nextMove(entry, standing, this.nowMs);
    this.mayOnlyRead = standing.mayBeForgotten;
    if (move.type === 'start') this.#start(false);
    else if (move.type === 'conclude') this.#conclude(move.ended);
    else if (this.#isAdmitted || this.#isOutOfDate(move)) this.#make(move);
    else this.#check(undefined, () => this.#make(move));
  }

  /** A run stores what has come of it first, so that neither an answer, nor the outcome of a step, nor a Stop is lost. */
  protected override onClose(): void {
    const run = this.#run;
    this.#interruption ??= 'cancelled';
    if (run === undefined || this.#hasOnlyAskedForSteps(run)) super.onClose();
    else run.leaveServer();
  }

  protected override get mayBeDone(): boolean {
    return super.mayBeDone || this.isUnfinished || this.tries > 0;
  }

  /** Others need not wait for its leases to expire. */
  protected override get lastChange(): EntryChange {
    return ({ open, next, ...rest }) => {
      const holdsCall = open?.holder === this.holder && open.untilMs > 0 && !this.isHandedOver;
      const holdsTurn = next?.holder === this.holder;
      if (!holdsCall && !holdsTurn) return undefined;
      return {
        ...rest,
        open: holdsCall ? { ...open, untilMs: 0 } : open,
        next: holdsTurn ? undefined : next,
      };
    };
  }

  protected override end(outcome: CallOutcome): void {
    this.#isOpen = this.isUnfinished;
    this.#grace?.cancel();
    this.#run?.close();
    this.#run = undefined;
    super.end(outcome);
  }

  get #standing(): Standing {
    const { id, caller, tries, holder, access } = this;
    const stop = typeof this.#interruption === 'object' ? this.#interruption : undefined;
    return {
      ...{ id, caller, tries, holder },
      purpose: stop === undefined ? 'call' : stop.leftAt === undefined ? 'stop' : 'leave',
      mayBeForgotten: this.#isOpen || access.doubt === 'lasting' || access.hasMissedCalls,
      mayBeSubscription: this.#position.items > 0 && !this.#isOpen && !this.#isWriter && stop === undefined,
      mayAwaitStream: id !== caller && this.#lastPending === undefined && this.#position.items === 0,
      isUnattended: this.isUnattended,
      knownStop: this.#knownStop,
      isWriter: this.#isWriter,
      repeats: this.#repeats,
    };
  }

  /** A page can mostly go on once it learns the time, or that its entry is gone. Neither is a secret, so the hooks need not be asked. */
  #isOutOfDate(move: Move): boolean {
    const isBehind = this.#attempt.sinceMs === undefined || this.access.wasRemoved;
    return this.order.page !== undefined && isBehind && this.#hasOnlyMissedCalls(move);
  }

  #hasOnlyMissedCalls(move: Move): boolean {
    return (
      move.type === 'fail' && move.reason === 'forgotten' && !this.#isOpen && this.access.doubt === 'none'
    );
  }

  /** No step can start before the claim, so such a run has had no effect. */
  #hasOnlyAskedForSteps({ pending, writes }: NamedRun): boolean {
    return pending.journal !== undefined && writes.claim === 'none';
  }

  /** The reader of that stream may be waiting for this call. */
  #isBehindOwnStream(open: OpenCall): boolean {
    const isOwn = this.home.has(open.holder) || open.caller === this.#attempt.ownStream;
    return open.isStream && !open.isStopped && isLive(open, this.nowMs) && isOwn;
  }

  #startOver(): void {
    this.#isAdmitted = this.#isWriter = true;
    if (this.isClosing) this.fail(callFailures.closed);
    else if (!this.isCancelled || (this.isStopped && (this.#isOpen || this.order.page !== undefined)))
      this.decide();
    else if (this.#isOpen) this.fail(callFailures.withdrawn);
    else this.end(leftInConflict(this.order.method));
  }

  #make(move: Exclude<Move, { type: 'start' | 'conclude' }>): void {
    if (move.type === 'wait') return this.#wait();
    if (move.type === 'fail') {
      const publicCount = this.access.wasRemoved ? { count: 0 } : undefined;
      const endedCalls = this.#isAdmitted ? callCountOf(this.access.entry) : publicCount;
      if (this.#hasOnlyMissedCalls(move)) this.missedCalls = { endedCalls, hasLostRace: this.#isWriter };
      this.#isOpen = move.reason === 'stopped';
      return this.end(refusedMove(move.reason, this.order.method));
    }
    const change = (entry: SessionEntry): SessionEntry | undefined => {
      const now = nextMove(entry, this.#standing, this.nowMs);
      return now.type === move.type ? entryAfter(now, entry, this) : undefined;
    };
    this.access.update(change, () => {
      const { open } = this.access.entry;
      if (move.type !== 'take-over' || open?.holder !== this.holder) return this.decide();
      this.#isOpen = this.#hasStoredSteps = true;
      // A Stop has come during the write.
      if (open.isStopped !== this.isStopped) this.decide();
      else this.#start(true);
    });
  }

  /** Takes the next turn if that is free, and reads the entry again after a pause. */
  #wait(): void {
    const { holder, access } = this;
    const takeTurn: EntryChange = (entry) => withTurn(entry, holder, this.nowMs);
    access.update(takeTurn, () => {
      if (nextMove(access.entry, this.#standing, this.nowMs).type !== 'wait') return this.decide();
      const delays = access.entry.next?.holder === holder ? pollMs.next : pollMs.others;
      this.readAgain(withJitterMs(backOffMs(delays, this.#waits++), this.host));
    });
  }

  #start(continues: boolean): void {
    const { order, id, access, itemsRead } = this;
    const stop = typeof this.#interruption === 'object' ? this.#interruption : undefined;
    const hasLeft = continues && stop !== undefined;
    const attempts = continues ? Math.max(1, this.tries) : this.tries;
    const isWithoutDeadline = order.isDeadlineExplicit !== true && (this.#runs++ > 0 || continues);
    const run = new NamedRun(
      this,
      this.host,
      {
        ...order,
        isByName: true,
        // A page chooses its ids, and must not get the same idempotency key for a later call.
        key: order.key ?? `${id}/${access.entry.endedCount}`,
        rememberedKeys: maxRememberedKeys,
        deadlineMs: isWithoutDeadline ? Infinity : (order.deadlineMs ?? Infinity),
        named: { call: id, isOfPage: order.page && true, readsAhead: itemsRead !== undefined || undefined },
        // As for a page, each step waits for a confirmation.
        page: {
          routing: 'returning',
          isInterrupted: order.page?.isInterrupted,
          position: { ...this.#position, attempts },
          losses: this.losses,
          journal: undefined,
          hasLeft,
          leftAfter: stop?.items,
          itemsRead,
          ownerKey: undefined,
        },
      },
      continues,
    );
    this.#run = run;
    this.#lastPending = run.pending;
    if (this.#taken === undefined) return;
    run.pending.expectStream();
    run.pending.giveCredit(this.#taken);
  }

  #conclude(ended: EndedCall): void {
    const { method } = this.order;
    this.#check(ended.answer, (answer) => {
      this.isFinished = this.#isOpen;
      this.#isOpen = false;
      const isComplete = this.isStopped && (ended.outcome === 'returned' || ended.outcome === 'stopped');
      this.end(isComplete ? { result: undefined } : outcomeOf(ended, answer, method, this.#position.items));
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
