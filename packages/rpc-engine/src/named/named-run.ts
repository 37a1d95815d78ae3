import type { FailoverReason, Host, Timer } from '@rserpool/pool-engine';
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
import { fromBase64, toBase64 } from '../value-notes.ts';
import { bytesOf } from '../values.ts';
import type { EncodedValue } from '../values.ts';
import type { Verdict } from './named-protocol.ts';
import { RunWrites } from './run-writes.ts';
import type { Writer } from './run-writes.ts';
import type { OpenCall } from './session-entry.ts';
import type { StoreCall } from './store-call.ts';

/** A holder writes this often while it has a lease. That is also how it learns of a Stop or an abandonment during a step. */
const renewalMs = 1_000;
/** Each write replaces the whole entry, so what no step waits for is stored in batches. Their time grows with the entry. */
const batch = { minMs: 100, maxMs: renewalMs, lengthPerMs: 1_000 };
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
  | { readonly type: 'overtaken' };

export interface RunOwner extends Writer, Pick<StoreCall, 'observer' | 'openSession'> {
  /** Defined if its reader is behind the credit, and confirms items by itself. */
  readonly itemsRead: number | undefined;
  /** Its caller is about to try it again at another holder, so its lease stays. */
  readonly isHandedOver: boolean;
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
  /** The segments so far in base64, and how many of them the store has. */
  readonly #journal: string[];
  #storedSegments: number;
  #journalLength = 0;
  readonly #deliveries: Delivery[] = [];
  /** The items before its first step, once it has asked for that. */
  #itemsBeforeSteps: number | undefined;
  /** When the next write and the next read are due, on the host's clock. */
  #writeAtMs: number;
  #watch: { readonly atMs: number; readonly delayMs: number } | undefined;
  #timer: Timer | undefined;

  /** @param continues the owner has taken the lease of the entry's open call */
  constructor(owner: RunOwner, host: Host, order: CallOrder, continues: boolean) {
    const stored = continues ? owner.access.entry.open?.journal : undefined;
    const journal = stored?.map(fromBase64);
    if (owner.observer.context !== undefined) this.context = owner.observer.context;
    this.#owner = owner;
    this.#host = host;
    this.writes = new RunWrites(owner, continues);
    this.#journal = [...(stored ?? [])];
    this.#storedSegments = this.#journal.length;
    this.#writeAtMs = this.writes.hasLease ? host.nowMs() + renewalMs : Infinity;
    this.#session = owner.openSession(journal);
    this.pending = this.#session.call({ ...order, page: order.page && { ...order.page, journal } }, this);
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

  onJournal(opens: 'new' | 'held' | undefined): void {
    if (opens === 'new') this.#itemsBeforeSteps = this.pending.position.items;
    if (opens === 'new' && this.#isAheadOfReader) this.onAwaitsReader();
    if ((this.pending.journal?.segments.length ?? 0) > this.#storedSegments) this.#writeWithin(this.#batchMs);
  }

  /** A page's Stop learns from the store what it meets. */
  onStepStatus(): void {
    this.#writeWithin(this.pending.order.named?.isOfPage === true ? 0 : this.#batchMs);
  }

  onAwaitsPage(): void {
    this.#writeWithin(0);
  }

  onVerdict(verdict: Verdict, sealedAnswer: EncodedValue): void {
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

  get #batchMs(): number {
    const length = (this.#session.cookie?.length ?? 0) + this.#journalLength;
    return Math.min(batch.maxMs, Math.max(batch.minMs, length / batch.lengthPerMs));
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
    const progress = this.#progress();
    this.writes.storeSteps({ ...progress, keepsLease: true }, (isStored) => {
      if (!isStored) return this.#onOvertaken();
      const hasGrown = progress.journal.length > this.#storedSegments;
      this.#storedSegments = progress.journal.length;
      this.#afterWrite();
      this.#owner.onStored(hasGrown);
      if (this.#phase.name === 'running' && hasGrown) this.pending.confirm(this.#storedSegments);
      this.#release(this.#storedSegments);
    });
  }

  #afterWrite(): void {
    if (this.writes.hasLease) this.#writeAtMs = Math.min(this.#writeAtMs, this.#host.nowMs() + renewalMs);
    // A change does not wait for the steps of a call that was stopped.
    if (this.#owner.access.entry.next !== undefined) this.pending.giveWay();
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
      this.writes.storeSteps(
        { ...this.#progress(), keepsLease: this.#owner.isHandedOver, hasOverflowed },
        onEnd,
      );
    else if (isFinished || verdict === 'changed' || verdict === 'deleted') {
      const state = verdict === 'deleted' ? null : this.#state;
      const end = { hasReturned, isFinished, items: position.items, answer: this.#sealedAnswer };
      this.writes.storeEnd({ state, ...end }, onEnd);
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

  #progress(): { state: string; journal: readonly string[]; steps: PendingCall['stepStatus'] } {
    const { journal, stepStatus, endsAtDeparture } = this.pending;
    for (const segment of journal?.segments.slice(this.#journal.length) ?? []) {
      this.#journal.push(toBase64(segment));
      this.#journalLength += segment.length;
    }
    const steps = endsAtDeparture ? 'uninterrupted' : stepStatus;
    return { state: this.#state, journal: [...this.#journal], steps };
  }

  #release(storedSegments: number): void {
    while (this.#phase.name !== 'closed' && (this.#deliveries[0]?.segments ?? NaN) <= storedSegments)
      this.#deliveries.shift()?.deliver();
  }

  #onOvertaken(): void {
    this.#end({ type: 'overtaken' });
  }

  #end(end: RunEnd): void {
    if (this.#phase.name === 'closed') return;
    this.close();
    this.#owner.onRunEnd(end);
  }
}
