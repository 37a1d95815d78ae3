import type { LossCounts } from '@rserpool/pool-engine/internal';
import type { Timer } from '@rserpool/pool-engine';
import { abortedMidway, callFailures, diverged } from '../call-failures.ts';
import type { CallObserver, CallOrder, CallOutcome, CallPosition } from '../client/call-order.ts';
import { clientFailure } from '../client/client-failures.ts';
import type { PendingCall } from '../client/pending-call.ts';
import { graceMs } from '../server/client-link.ts';
import type { CallTry } from './call-try.ts';
import { DecidingCall } from './deciding-call.ts';
import { isFromApplication, repeatsUnclaimed } from './named-failures.ts';
import { NamedRun } from './named-run.ts';
import type { RunEnd, RunOwner } from './named-run.ts';
import { orderOfRun } from './run-order.ts';
import type { CallHome, StoreCall } from './store-call.ts';
import { UnattendedLimit } from './unattended-limit.ts';
import { withRefusal } from './unclaimed-calls.ts';

/** Giving up would discard the outcomes of running steps. */
const stepsPatienceMs = 30_000;
/** A caller that has stopped waiting hears after this time that the outcome is unknown, so that it can repeat a call whose step hangs. */
const outcomeWaitMs = 10_000;

/**
 * The holder's state machine of a call in a named session. It connects the call's runs with its application.
 *
 *     queued → deciding ⇄ running → ended       `deciding` includes waiting, checks at the servers, and taking a lease
 */
export class NamedCall extends DecidingCall implements RunOwner {
  /** The store has a state that this try has changed. */
  hasChanged = false;
  /** The hooks or `owner` have rejected its last run. */
  wasRejected = false;
  itemsRead: number | undefined;
  #run: NamedRun | undefined;
  #lastPending: PendingCall | undefined;
  #position: CallPosition;
  /** Items that its reader is through with. Undefined until it reads the call as a stream. */
  #taken: number | undefined;
  #grace: Timer | undefined;
  /** Defined once it runs to its end without a caller. */
  #alone: UnattendedLimit | undefined;
  #isStopStored = false;
  #hasReachedLeftItem = false;
  #runs = 0;

  constructor(home: CallHome, order: CallOrder, observer: CallObserver, attempt: CallTry) {
    super(home, order, observer, attempt);
    this.#position = attempt.position ?? { attempts: 0, items: 0 };
    this.itemsRead = attempt.itemsRead;
    if (attempt.finishes !== undefined) this.goOnAlone();
  }

  get pending(): PendingCall | undefined {
    return this.#lastPending;
  }

  get position(): CallPosition {
    return this.#position;
  }

  /** The servers that all its tries have lost. */
  get losses(): LossCounts | undefined {
    return this.#lastPending?.lossCounts ?? this.attempt.losses;
  }

  /** What this holder needs to try the call again, once this try has ended. */
  get nextTry(): CallTry {
    const { caller, tries, position, losses } = this;
    return { ...this.attempt, caller, tries: tries + 1, earlierCalls: this.earlierCalls, position, losses };
  }

  /** It has steps, of which the store may know, and has not ended. */
  get isUnfinished(): boolean {
    return this.isOpen || (this.#run?.writes.claim ?? 'none') !== 'none';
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

  /** Whether a later call of its session object waits. What a cancelled call still changes must count first, unless a step is running. */
  blocks(later: StoreCall): boolean {
    if (!this.isCancelled) return later instanceof NamedCall && !this.isStream && !this.isUnattended;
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
    if (run === undefined || !this.isUnfinished || (!isStream && !run.pending.isFinished)) return false;
    return run.pending.isFinished || run.pending.wouldDepart(isStream);
  }

  override stop(asked?: number, reason?: 'cancelled' | 'timeout'): void {
    if (this.isCancelled || this.progress === 'ended') return;
    if (asked === undefined && this.#mustFinish) return this.#leaveCaller(outcomeWaitMs);
    const run = this.#run;
    const items = Math.min(asked ?? 0, this.#position.items);
    this.interruption = { items };
    if (run === undefined) {
      // The call that it waits for is its own, so its next decision stops that.
      if (!this.isOpen || this.progress === 'queued') this.fail(callFailures.withdrawn);
    } else if (this.#hasOnlyAskedForSteps(run)) this.fail(callFailures.withdrawn);
    else if (!run.isEnding) {
      run.pending.stop(asked === undefined ? asked : items, reason);
      if (this.isUnfinished) run.writeNow();
    }
    this.home.pump();
  }

  /** Nobody waits for it any more. A stream with steps stays unfinished. */
  override cancel(_asked?: undefined, reason?: 'cancelled' | 'timeout'): void {
    if (this.#mustFinish) return this.#leaveCaller(outcomeWaitMs);
    const run = this.#run;
    this.interruption ??= 'cancelled';
    if (run === undefined || this.#hasOnlyAskedForSteps(run)) this.fail(callFailures.withdrawn);
    else if (!run.isEnding) run.pending.cancel(undefined, reason);
    this.home.pump();
  }

  /** Its session object is closed. @returns whether it goes on all the same. Its caller is then told that it has failed. */
  outlivesSession(): boolean {
    if (!this.#mustFinish) return false;
    this.#leaveCaller(0);
    return true;
  }

  /** It runs to its end without a caller, and takes the items of a stream itself. */
  goOnAlone(): void {
    if (this.#alone !== undefined || this.progress === 'ended') return;
    const names = { pool: this.home.parts.pool, method: this.order.method };
    this.#alone = new UnattendedLimit(this.host, names, () => this.close(() => undefined));
    this.isUnattended = true;
    if (this.isStream) this.#readAlone();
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

  onFirstStep(): void {
    // The request has crossed the cancellation. With a claim, the call would be stored as stopped, and nothing would finish it.
    if (this.isCancelled && !this.isStream && !this.isUnfinished) this.fail(callFailures.withdrawn);
  }

  onStream(): void {
    if (this.isStream) return;
    this.isStream = true;
    this.observer.onStream?.();
    if (this.#alone !== undefined) this.#readAlone();
    this.home.pump();
  }

  onItem(value: unknown, position: CallPosition): void {
    const stop = this.interruption;
    if (stop === undefined) {
      this.#position = position;
      this.observer.onItem?.(value);
      if (this.#alone?.onItem() === true) this.#readAlone();
    } else if (typeof stop === 'object' && stop.leftAt !== undefined) {
      if (position.checksum === stop.leftAt) this.#hasReachedLeftItem = true;
      if (this.#hasReachedLeftItem) this.#run?.pending.stop(position.items);
      else this.fail(diverged(this.order.method, position.items));
    }
  }

  onStored(hasGrown: boolean): void {
    this.onClaimed();
    this.#isStopStored = this.access.entry.open?.isStopped === true;
    if (hasGrown) this.observer.onJournal?.();
    this.observer.onStepStatus?.(this.access.entry.open?.steps);
    this.home.pump();
  }

  onRunEnd(end: RunEnd): void {
    const { pending, writes } = this.#run ?? {};
    this.#run = undefined;
    this.isOpen ||= writes?.claim === 'held';
    // It has lost the race for its claim, so no step has started.
    if (end.type === 'overtaken' && this.#alone !== undefined && !this.isOpen)
      return this.fail(callFailures.withdrawn);
    if (end.type === 'overtaken') return this.startOver();
    if (end.type === 'may-repeat')
      return this.access.update(
        (entry) => withRefusal(entry, end.unclaimed.id, this.nowMs),
        () => this.end({ failure: repeatsUnclaimed(this.order.method), done: undefined }),
      );
    const { outcome, verdict, open } = end;
    this.isFinished = pending?.isFinished === true;
    this.wasRejected = verdict === undefined && 'failure' in outcome && isFromApplication(outcome.failure);
    this.hasChanged = verdict === 'changed' || verdict === 'deleted';
    this.isOpen &&= !this.isFinished;
    if (verdict === undefined || open === undefined || this.isOpen || this.isFinished) this.end(outcome);
    else this.onOtherCall(open, verdict, outcome);
  }

  /** A run stores what has come of it first, so that neither an answer, nor the outcome of a step, nor a Stop is lost. */
  protected override onClose(): void {
    const run = this.#run;
    this.interruption ??= 'cancelled';
    if (run === undefined || this.#hasOnlyAskedForSteps(run)) super.onClose();
    else run.leaveServer();
  }

  protected override get mayBeDone(): boolean {
    return super.mayBeDone || this.isUnfinished || this.tries > 0 || this.isRepeat;
  }

  protected override end(outcome: CallOutcome): void {
    this.isOpen = this.isUnfinished;
    this.#grace?.cancel();
    this.#run?.close();
    this.#run = undefined;
    this.#alone?.cancel();
    super.end(outcome);
    this.home.parts.writers.leave(this.home.id, this, this.access.entry);
  }

  /** Its steps have started here, and it is no stream. So its caller can only stop waiting. */
  get #mustFinish(): boolean {
    const hasStarted = this.#run === undefined ? this.holdsCall : this.#run.writes.claim !== 'none';
    return hasStarted && !this.isStream && this.#taken === undefined && !this.isCancelled;
  }

  /** No step can start before the claim, so such a run has had no effect. */
  #hasOnlyAskedForSteps({ pending, writes }: NamedRun): boolean {
    return pending.journal !== undefined && writes.claim === 'none';
  }

  /** @param waitMs how long its caller can still learn the outcome. The observer ignores a second end. */
  #leaveCaller(waitMs: number): void {
    const failure = clientFailure(callFailures.closed, this.order.method);
    const tell = (): void => this.observer.onEnd({ failure, done: undefined });
    this.goOnAlone();
    if (waitMs === 0) tell();
    else this.#grace ??= this.host.setTimer(waitMs, tell);
  }

  #readAlone(): void {
    this.expectStream();
    this.giveCredit(this.#position.items);
    if (this.itemsRead !== undefined) this.confirmRead(this.#position.items);
  }

  protected startRun(journal: readonly string[] | undefined): void {
    const { order, id, access, itemsRead, losses } = this;
    const stop = typeof this.interruption === 'object' ? this.interruption : undefined;
    const continues = journal !== undefined;
    const isFirstRun = this.#runs++ === 0;
    const ofRun = orderOfRun(order, {
      ...{ id, key: this.key, endedCount: access.entry.endedCount, finishes: this.attempt.finishes },
      ...{ losses, itemsRead, hasLeft: continues && stop !== undefined, leftAfter: stop?.items },
      position: { ...this.#position, attempts: continues ? Math.max(1, this.tries) : this.tries },
      hasDeadline: !continues && (isFirstRun || order.isDeadlineExplicit === true),
    });
    const run = new NamedRun(this, this.host, ofRun, journal);
    this.#run = run;
    this.#lastPending = run.pending;
    if (this.#taken === undefined) return;
    run.pending.expectStream();
    run.pending.giveCredit(this.#taken);
  }
}
