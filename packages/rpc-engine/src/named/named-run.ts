import type { FailoverReason, Host, Timer } from '@rserpool/pool-engine';
import { runInContext } from '@rserpool/pool-engine/internal';
import type { ExecutionContext } from '@rserpool/pool-engine/internal';
import type {
  CallAttempt,
  CallObserver,
  CallOrder,
  CallOutcome,
  CallPosition,
} from '../client/call-order.ts';
import { callFailures } from '../call-failures.ts';
import { streamWindow } from '../call-messages.ts';
import type { CallSession } from '../client/call-session.ts';
import type { PendingCall } from '../client/pending-call.ts';
import { randomName } from '../server/session-history.ts';
import { fromBase64, toBase64 } from '../value-notes.ts';
import { bytesOf } from '../values.ts';
import type { EncodedValue } from '../values.ts';
import type { Verdict } from './named-protocol.ts';
import { RunJournal } from './run-journal.ts';
import { RunWrites } from './run-writes.ts';
import type { Writer } from './run-writes.ts';
import type { OpenCall, UnclaimedCall } from './session-entry.ts';
import type { StoreCall } from './store-call.ts';

/** A holder writes this often while it has a lease. That is also how it learns of a Stop or an abandonment during a step. */
const renewalMs = 1_000;
/** What no step waits for is stored in batches of this time. */
const batchMs = 100;
/** When a Stop is likely to follow, the entry is read after this time, and then at doubling intervals. */
const firstWatchMs = 25;

/** What the owner hears of once the store has this many segments, and in order. */
interface Delivery {
  readonly segments: number;
  readonly deliver: () => void;
}

export type RunEnd =
  /** All that the outcome stands for is stored. `open` is the entry's open call before that. */
  | {
      readonly type: 'answered';
      readonly outcome: CallOutcome;
      readonly verdict: Verdict | undefined;
      readonly open: OpenCall | undefined;
    }
  /** The entry is no longer the one that the run has begun with, or another holder has the call. */
  | { readonly type: 'overtaken' }
  /** It has not claimed the session, because it may be a repeat of this call. */
  | { readonly type: 'may-repeat'; readonly unclaimed: UnclaimedCall };

export interface RunOwner extends Writer, Pick<StoreCall, 'order' | 'observer' | 'openSession'> {
  /** Defined if its reader is behind the credit, and confirms items by itself. */
  readonly itemsRead: number | undefined;
  /** Its caller is about to try it again at another holder, so its lease stays. */
  readonly isHandedOver: boolean;
  /** Another change of the session waits, in this holder or another. */
  readonly isAwaited: boolean;
  findUnclaimed(fingerprints: readonly string[]): UnclaimedCall | undefined;
  /** The run is about to change the state. @returns false if another change in this holder goes first */
  joinWriters(): boolean;
  /** The handler asks for its first step, which has not started. */
  onFirstStep(): void;
  onStream(): void;
  /** All steps and parts before the item are stored. */
  onItem(value: unknown, position: CallPosition): void;
  /** The store has more of the journal, or a Stop. @param hasGrown the former */
  onStored(hasGrown: boolean): void;
  onRunEnd(end: RunEnd): void;
}

/**
 * One run of a call at the servers, on one stored state.
 *
 *     running → ending → closed       `ending` stores the outcome
 *
 * No step starts, and no item or answer reaches the owner, before the store has all that precedes it. So the first write of a call with steps
 * claims the session, and a run that loses that race has had no effect.
 */
export class NamedRun implements CallObserver {
  readonly context?: ExecutionContext;
  readonly pending: PendingCall;
  readonly writes: RunWrites;
  readonly #owner: RunOwner;
  readonly #host: Host;
  readonly #session: CallSession;
  #phase:
    { readonly name: 'running' | 'closed' } | { readonly name: 'ending'; readonly outcome: CallOutcome } = {
    name: 'running',
  };
  #verdict: Verdict | undefined;
  #sealedAnswer: string | undefined;
  #movedKeys: readonly string[] = [];
  #fingerprints: readonly string[] = [];
  readonly #journal: RunJournal;
  #storedSegments: number;
  readonly #deliveries: Delivery[] = [];
  /** The items before its first step, once it has asked for that. */
  #itemsBeforeSteps: number | undefined;
  /** When the next write and the next read are due, on the host's clock. */
  #writeAtMs: number;
  #watch: { readonly atMs: number; readonly delayMs: number } | undefined;
  #timer: Timer | undefined;

  /** @param stored the whole journal of the entry's open call, if the owner has taken its lease */
  constructor(owner: RunOwner, host: Host, order: CallOrder, stored: readonly string[] | undefined) {
    const { access } = owner;
    const journal = stored?.map(fromBase64);
    if (owner.observer.context !== undefined) this.context = owner.observer.context;
    this.#owner = owner;
    this.#host = host;
    this.writes = new RunWrites(owner, stored !== undefined);
    this.#storedSegments = stored?.length ?? 0;
    this.#journal = new RunJournal(access, stored && access.entry.open, this.#storedSegments, () =>
      randomName(host),
    );
    this.#writeAtMs = this.writes.hasLease ? host.nowMs() + renewalMs : Infinity;
    this.#session = owner.openSession(journal);
    const withJournal = { ...order, page: order.page && { ...order.page, journal } };
    // A later run begins in the context of whatever has ended the one before it.
    this.pending = runInContext(this.context, () => this.#session.call(withJournal, this));
    this.#schedule();
  }

  get isEnding(): boolean {
    return this.#phase.name === 'ending';
  }

  get obstacle(): string | undefined {
    return this.#session.obstacle;
  }

  /** Stores what has happened so far without waiting for a batch. */
  writeNow(): void {
    this.#writeWithin(0);
  }

  confirmRead(items: number): void {
    this.pending.confirmRead(items);
    if (this.#itemsBeforeSteps !== undefined && this.writes.claim === 'none') this.#writeWithin(0);
  }

  /** Another holder is likely to take the call soon. */
  watch(delayMs = firstWatchMs): void {
    this.#watch = delayMs < renewalMs ? { atMs: this.#host.nowMs() + delayMs, delayMs } : undefined;
    this.#schedule();
  }

  /** Fails the call at the servers, unless it has ended there. The run then stores that as its end. */
  leaveServer(): void {
    this.#session.close();
  }

  /** The signals of its running steps fire. */
  close(): void {
    this.#phase = { name: 'closed' };
    this.#timer?.cancel();
    this.#session.close();
  }

  // What the servers say.

  onAttempt(attempt: CallAttempt): void {
    this.#owner.observer.onAttempt?.(attempt);
  }

  onLost(reason: FailoverReason): void {
    this.#owner.observer.onLost?.(reason);
  }

  onTimeoutHold(isHeld: boolean): void {
    this.#owner.observer.onTimeoutHold?.(isHeld);
  }

  onStream(): void {
    this.#owner.onStream();
  }

  onItem(value: unknown): void {
    const { position, journal } = this.pending;
    const deliver = (): void => this.#owner.onItem(value, position);
    this.#deliveries.push({ segments: journal?.segments.length ?? 0, deliver });
    this.#owner.onStream();
    this.#release(this.#storedSegments);
    // The server is about to wait for credit, so the batch would not grow much.
    if (this.#deliveries.length >= streamWindow / 2) this.#writeWithin(0);
  }

  onAwaitsReader(): void {
    this.#deliveries.push({ segments: 0, deliver: () => this.#owner.observer.onAwaitsReader?.() });
    this.#release(this.#storedSegments);
    if (this.#deliveries.length > 0) this.#writeWithin(0);
  }

  onJournal(opens: 'new' | 'held' | undefined, fingerprints = this.#fingerprints): void {
    this.#fingerprints = fingerprints;
    if (opens === 'new') this.#itemsBeforeSteps = this.pending.position.items;
    if (opens === 'new' && this.#isAheadOfReader) this.onAwaitsReader();
    if ((this.pending.journal?.segments.length ?? 0) > this.#storedSegments) this.#writeWithin(batchMs);
    if (opens === 'new') this.#owner.onFirstStep();
  }

  /** A page's Stop learns from the store what it meets. */
  onStepStatus(): void {
    this.#writeWithin(this.pending.order.named?.isOfPage === true ? 0 : batchMs);
  }

  onAwaitsPage(): void {
    this.#writeWithin(0);
  }

  onVerdict(verdict: Verdict, sealedAnswer: EncodedValue, movedKeys: readonly string[] = []): void {
    this.#movedKeys = movedKeys;
    this.#verdict = verdict;
    this.#sealedAnswer = sealedAnswer === undefined ? undefined : toBase64(bytesOf(sealedAnswer));
  }

  onEnd(outcome: CallOutcome): void {
    if (this.#phase.name !== 'running') return;
    this.#phase = { name: 'ending', outcome };
    this.#writeWithin(0);
  }

  /** Its reader may yet leave before the first step, and would not know that the call has claimed the session. */
  get #isAheadOfReader(): boolean {
    return (this.#owner.itemsRead ?? Infinity) < (this.#itemsBeforeSteps ?? 0);
  }

  #writeWithin(delayMs: number): void {
    const atMs = this.#host.nowMs() + delayMs;
    if (atMs >= this.#writeAtMs) return;
    this.#writeAtMs = atMs;
    this.#schedule();
  }

  /** Always by a timer: answers that count together arrive one by one, and the cookie is already that of the last one. */
  #schedule(): void {
    const atMs = Math.min(this.#writeAtMs, this.#watch?.atMs ?? Infinity);
    this.#timer?.cancel();
    if (this.#phase.name === 'closed' || atMs === Infinity) return;
    this.#timer = this.#host.setTimer(Math.max(0, atMs - this.#host.nowMs()), () => {
      if (this.#owner.access.isBusy) return; // it schedules again at its end
      if (this.#phase.name === 'ending') this.#storeEnd(this.#phase.outcome);
      else if (atMs >= this.#writeAtMs) this.#storeProgress();
      else this.#look();
    });
  }

  #look(): void {
    const delayMs = this.#watch?.delayMs ?? renewalMs;
    this.#owner.access.read(() => (this.writes.isOvertaken ? this.#onOvertaken() : this.watch(2 * delayMs)));
  }

  #storeProgress(): void {
    this.#writeAtMs = Infinity;
    if (this.pending.journal === undefined || this.#isAheadOfReader) {
      this.writes.renewTurn(() => this.#afterWrite());
      return;
    }
    this.#storeSteps({ keepsLease: true }, (isStored) => {
      if (!isStored) return this.#onOvertaken();
      const hasGrown = this.#journal.segmentCount > this.#storedSegments;
      this.#storedSegments = this.#journal.segmentCount;
      this.#afterWrite();
      this.#owner.onStored(hasGrown);
      if (this.#phase.name === 'running' && hasGrown) this.pending.confirm(this.#storedSegments);
      this.#release(this.#storedSegments);
    });
  }

  #afterWrite(): void {
    if (this.writes.hasLease) this.#writeAtMs = Math.min(this.#writeAtMs, this.#host.nowMs() + renewalMs);
    // A change does not wait for the steps of a call that was stopped.
    if (this.#owner.isAwaited) this.pending.giveWay();
    this.#schedule();
  }

  #storeEnd(outcome: CallOutcome): void {
    const verdict = this.#verdict;
    const { open } = this.#owner.access.entry;
    const { journal, isFinished, position } = this.pending;
    const onEnd = (isStored: boolean): void => {
      if (!isStored) return this.#onOvertaken();
      this.#release(Infinity);
      this.#end({ type: 'answered', outcome, verdict, open });
    };
    const hasReturned = 'result' in outcome;
    const hasOverflowed = 'failure' in outcome && outcome.failure.code === callFailures.stateTooLarge;
    if (journal !== undefined)
      this.#storeSteps({ keepsLease: this.#owner.isHandedOver, hasOverflowed }, onEnd);
    else if (isFinished || verdict === 'changed' || verdict === 'deleted') {
      const state = verdict === 'deleted' ? null : this.#state;
      const end = { hasReturned, isFinished, items: position.items, answer: this.#sealedAnswer };
      if (this.#mayWrite) this.writes.storeEnd({ state, movedKeys: this.#movedKeys, ...end }, onEnd);
      else onEnd(false);
    } else if (verdict !== undefined)
      this.writes.endEarlierTries((isStored) => {
        if (isStored && verdict === 'outdated' && hasReturned) this.writes.storeRenewed(this.#state, onEnd);
        else onEnd(isStored);
      });
    else onEnd(true);
  }

  get #state(): string {
    const { cookie } = this.#session;
    if (cookie === undefined) throw new TypeError('a server has answered without a cookie');
    return toBase64(cookie);
  }

  /** A call that has taken the next turn while it waited for an open one goes first, since the first in the queue yields to that turn. */
  get #mayWrite(): boolean {
    return this.#owner.joinWriters() || this.writes.hasLease;
  }

  #storeSteps(
    lease: { readonly keepsLease: boolean; readonly hasOverflowed?: boolean },
    onEnd: (isStored: boolean) => void,
  ): void {
    const { journal, stepStatus, endsAtDeparture } = this.pending;
    const { order } = this.#owner;
    const hasClaim = this.writes.claim === 'held';
    const origin = { fingerprint: this.#fingerprints[0], isKeyless: order.key === undefined || undefined };
    const unclaimed = !hasClaim && origin.isKeyless && this.#owner.findUnclaimed(this.#fingerprints);
    if (unclaimed) return this.#end({ type: 'may-repeat', unclaimed });
    if (!this.#mayWrite) return onEnd(false);
    const progress = {
      state: this.#state,
      origin,
      steps: endsAtDeparture ? 'uninterrupted' : stepStatus,
    } as const;
    this.#journal.prepare(journal?.segments ?? [], hasClaim, (stored) =>
      this.writes.storeSteps({ ...progress, ...stored, ...lease }, onEnd),
    );
  }

  #release(storedSegments: number): void {
    while (this.#phase.name !== 'closed' && (this.#deliveries[0]?.segments ?? NaN) <= storedSegments)
      this.#deliveries.shift()?.deliver();
  }

  #onOvertaken(): void {
    this.#journal.discard();
    this.#end({ type: 'overtaken' });
  }

  #end(end: RunEnd): void {
    if (this.#phase.name === 'closed') return;
    this.close();
    this.#owner.onRunEnd(end);
  }
}
