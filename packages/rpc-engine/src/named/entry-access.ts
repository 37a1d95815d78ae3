import { backOffMs, withJitterMs } from '@rserpool/pool-engine';
import type { Host, Timer } from '@rserpool/pool-engine';
import { callFailures } from '../call-failures.ts';
import type { CallFailure } from '../call-failures.ts';
import { randomName } from '../server/session-history.ts';
import type { HolderParts, StorePort, StoreResult } from './holder-parts.ts';
import { readParts } from './journal-parts.ts';
import { callCountOf, maxEndedCalls } from './session-entry.ts';
import type { CallCount, OpenCall, SessionEntry } from './session-entry.ts';
import { forEachItem } from './store-operations.ts';
import type { OnResult } from './store-operations.ts';
import {
  callEntryNameOf,
  isLongCall,
  lengthOf,
  noSnapshot,
  StoredSession,
  unusedNames,
} from './stored-session.ts';
import type { Snapshot, Unreadable } from './stored-session.ts';

const retryDelayMs = { min: 10, max: 500 };
/** How often a call whose operation is open checks its patience, which can change. */
const patienceCheckMs = 1_000;
/** An answer waits this long for the removal of its call's entries, since a serverless platform may end the process with the response. */
const maxRemovalWaitMs = 1_000;
/** By how much the clocks of holders may differ. */
const maxClockSkewMs = 1_000;

const unreadable = {
  damaged: "the session's entry in the store is damaged. Restore it from a backup, or delete it there.",
  newer: "the session's entry in the store was written by a newer release of rserpool. Upgrade this process.",
};

/** @returns the entry to write, or undefined if there is nothing to write to this one */
export type EntryChange = (entry: SessionEntry) => SessionEntry | undefined;

type Doubt = 'none' | 'pending' | 'refused' | 'lasting';

export interface AccessOwner {
  /** How long the store may keep failing, or keep silent. */
  readonly patienceMs: number;
  /** The operation that was under way does not call back. */
  onAccessFailed(failure: CallFailure): void;
}

/**
 * One call's operations on the store, one at a time. It knows which writes are in doubt.
 *
 * It repeats an operation only after its error. A repeat of one that is merely late would lengthen the queue that has made it late.
 */
export class EntryAccess {
  readonly #parts: HolderParts;
  readonly #host: Host;
  readonly #session: StoredSession;
  readonly #owner: AccessOwner;
  #snapshot = noSnapshot;
  #isClosed = false;
  /** Watches an open operation, or ends the pause before a retry. Defined exactly while it is busy. */
  #timer: Timer | undefined;
  #outage: { readonly sinceMs: number; readonly text: string; readonly failures: number } | undefined;
  /**
   * - `none`: each write so far is known to have taken effect or not.
   * - `pending`: one may have replaced the snapshot, or may still do so.
   * - `refused`: the store has refused one. A driver that resends commands also says that of a write which has taken effect.
   * - `lasting`: so many calls have ended since that the entry cannot tell.
   */
  #doubt: Doubt = 'none';
  /** Defined if another try may end the call. It is none of the ended calls that `checked` counts. */
  #watched: { readonly id: string; readonly sinceMs: number; checked: CallCount } | undefined;

  constructor(parts: HolderParts, sessionId: string, owner: AccessOwner) {
    this.#parts = parts;
    this.#host = parts.client.options.host;
    const name = `${encodeURIComponent(parts.pool)}/${sessionId}`;
    this.#session = new StoredSession(this.store, name);
    this.#owner = owner;
  }

  /** As it was last read or written. */
  get entry(): SessionEntry {
    return this.#snapshot.entry;
  }

  get store(): StorePort {
    return this.#parts.gate.store;
  }

  get isBusy(): boolean {
    return this.#timer !== undefined;
  }

  get isFailing(): boolean {
    return this.#outage !== undefined;
  }

  get doubt(): Doubt {
    return this.#doubt;
  }

  /** The entry has forgotten calls that no read has checked, and the watched call may be one of them. */
  get hasMissedCalls(): boolean {
    return this.#missesCallsOf(this.entry);
  }

  /** The application has removed the entry that the watched call has known, with all its ended calls. */
  get wasRemoved(): boolean {
    return this.#knewOtherThan(this.entry);
  }

  get obstacle(): string | undefined {
    if (this.#outage !== undefined) return `the store has failed: ${this.#outage.text}`;
    return this.isBusy ? 'the store has not answered' : undefined;
  }

  /**
   * From now on, each read looks for this call among the ended ones.
   * @param earlierCalls so many had ended before it began
   * @param sinceMs it began no sooner, on the wall clock
   */
  watchCall(id: string, earlierCalls: CallCount, sinceMs = -Infinity): void {
    this.#watched = { id, sinceMs, checked: earlierCalls };
  }

  /** Looks for the watched call in an entry that the store has had. */
  checkEndedCalls(entry: SessionEntry): void {
    const watched = this.#watched;
    if (watched === undefined || this.#missesCallsOf(entry)) return;
    if (!entry.ended.some(({ id }) => id === watched.id)) watched.checked = callCountOf(entry);
  }

  read(onRead: () => void): void {
    this.#get(() => {
      this.#outage = undefined;
      onRead();
    });
  }

  /** @param onRead gets all segments, or undefined if some are gone, as when the call has ended. It may be called at once. */
  readJournal({ parts, journal }: OpenCall, onRead: (segments: string[] | undefined) => void): void {
    this.perform<string[] | undefined>(
      (onResult) => readParts(this.store, parts, onResult),
      (older) => onRead(older && [...older, ...journal]),
    );
  }

  /** Runs an operation on other entries than the session's, until it succeeds. It must be safe to repeat. */
  perform<Value>(start: (onResult: OnResult<Value>) => void, onValue: (value: Value) => void): void {
    const onDone = (value: Value): void => {
      this.#outage = undefined;
      onValue(value);
    };
    this.#operate(start, onDone, () => this.perform(start, onValue));
  }

  /**
   * Replaces the entry by compare-and-set. If that is refused or fails, the entry is read again, and `change` decides anew. So `change`
   * has to recognise its own earlier write, if another has followed that. It may call back at once.
   * @param replaced snapshots whose entries may be of no use once this has ended
   */
  update(change: EntryChange, onEnd: (isWritten: boolean) => void, replaced: Snapshot[] = []): void {
    const [before, doubtBefore] = [this.#snapshot, this.#doubt];
    const entry = change(before.entry);
    const end = (isWritten: boolean): void => {
      this.#outage = undefined;
      this.#removeUnused(replaced, () => onEnd(isWritten));
    };
    if (entry === undefined) return end(false);
    const tag = randomName(this.#host);
    if (isLongCall(before.entry)) replaced.push(before);
    const onReread = (): void => {
      if (this.#snapshot.tag === tag) end(true);
      else this.update(change, onEnd, replaced);
    };
    const startOver = (): void => this.#get(onReread);
    if (doubtBefore === 'none') this.#doubt = 'pending';
    this.#operate<Snapshot | undefined>(
      (onResult) =>
        this.#session.write(before, entry, tag, (result) => {
          if (this.#isClosed) this.#cleanUpAfter(replaced, result);
          else onResult(result);
        }),
      (written) => {
        if (written === undefined) {
          if (doubtBefore === 'none') this.#doubt = 'refused';
          const callEntry = { name: callEntryNameOf(tag), tag, isFrozen: false };
          if (isLongCall(entry)) replaced.push({ ...before, callEntry });
          this.#get(() => {
            if (!hasSameTags(this.#snapshot, before)) onReread();
            else this.#onError("'set' has refused the tag that 'get' returns", startOver);
          });
          return;
        }
        if (this.#doubt === 'pending') this.#doubt = 'none';
        this.#keep(written);
        end(true);
      },
      startOver,
    );
  }

  /** Nothing calls back any more. @param lastChange is tried once, without waiting for the outcome */
  close(lastChange?: EntryChange): void {
    const before = this.#snapshot;
    this.#isClosed = true;
    this.#timer?.cancel();
    this.#timer = undefined;
    const entry = lastChange?.(this.entry);
    if (entry === undefined) return;
    this.#session.write(before, entry, randomName(this.#host), (result) =>
      this.#cleanUpAfter([before], result),
    );
  }

  #get(onRead: () => void): void {
    this.#operate<Snapshot | Unreadable>(
      (onResult) => this.#session.read(onResult),
      (snapshot) => {
        if (typeof snapshot === 'string') return this.#onUnreadable(unreadable[snapshot]);
        const { entry, tag } = snapshot;
        if (this.#doubt === 'refused') this.#doubt = 'none';
        if (this.#doubt === 'pending' && tag !== this.#snapshot.tag)
          this.#doubt = entry.endedCount - this.entry.endedCount > maxEndedCalls ? 'lasting' : 'none';
        this.#keep(snapshot);
        this.checkEndedCalls(entry);
        onRead();
      },
      () => this.#get(onRead),
    );
  }

  #keep(snapshot: Snapshot): void {
    const { state, open } = snapshot.entry;
    this.#snapshot = snapshot;
    this.#parts.gate.hold(this.#owner, (state?.length ?? 0) + lengthOf(open?.journal ?? []));
  }

  /** A write has outlasted its call. */
  #cleanUpAfter(earlier: readonly Snapshot[], result: StoreResult<Snapshot | undefined>): void {
    if ('value' in result && result.value !== undefined)
      this.#remove(unusedNames(earlier, result.value), () => undefined);
  }

  #removeUnused(earlier: readonly Snapshot[], onEnd: () => void): void {
    const names = unusedNames(earlier, this.#snapshot);
    if (names.length === 0) return onEnd();
    const goOn = (): void => {
      if (this.#timer !== timer) return;
      timer.cancel();
      this.#timer = undefined;
      onEnd();
    };
    const timer = (this.#timer = this.#host.setTimer(maxRemovalWaitMs, goOn));
    this.#remove(names, goOn);
  }

  /** Any entries that stay are unreadable once their call has ended, since the journal's secret is gone. */
  #remove(names: readonly string[], onEnd: () => void): void {
    const remove = (name: string, onResult: OnResult<unknown>): void => this.store.remove(name, onResult);
    forEachItem(names, remove, (result) => {
      if ('error' in result)
        this.#host.log('warn', 'journal not removed', { text: result.error, name: this.#session.name });
      onEnd();
    });
  }

  #missesCallsOf(entry: SessionEntry): boolean {
    if (this.#watched === undefined) return false;
    if (this.#knewOtherThan(entry)) return true;
    const [{ checked, sinceMs }, { endedCount, forgottenAtMs = 0 }] = [this.#watched, entry];
    return endedCount - checked.count > maxEndedCalls && forgottenAtMs + maxClockSkewMs > sinceMs;
  }

  #knewOtherThan({ id }: SessionEntry): boolean {
    const entryId = this.#watched?.checked.entryId;
    return entryId !== undefined && entryId !== id;
  }

  #operate<Value>(
    start: (onResult: OnResult<Value>) => void,
    onValue: (value: Value) => void,
    retry: () => void,
  ): void {
    const startMs = this.#host.nowMs();
    const onResult: OnResult<Value> = (result) => {
      if (this.#timer !== timer) return;
      timer.cancel();
      this.#timer = undefined;
      if ('value' in result) onValue(result.value);
      else this.#onError(result.error, result.isPermanent === true ? undefined : retry, startMs);
    };
    const check = (): void => {
      const waitedMs = this.#host.nowMs() - startMs;
      if (this.#host.nowMs() - (this.#outage?.sinceMs ?? startMs) < this.#owner.patienceMs)
        this.#timer = timer = this.#host.setTimer(patienceCheckMs, check);
      else onResult({ error: `no answer after ${Math.round(waitedMs)} ms`, isPermanent: true });
    };
    let timer = (this.#timer = this.#host.setTimer(patienceCheckMs, check));
    start(onResult);
  }

  #onError(text: string, retry: (() => void) | undefined, startMs = this.#host.nowMs()): void {
    const { sinceMs = startMs, failures = 0 } = this.#outage ?? {};
    const { pool } = this.#parts;
    this.#outage = { sinceMs, text, failures: failures + 1 };
    if (retry === undefined || this.#host.nowMs() - sinceMs >= this.#owner.patienceMs) {
      this.#host.log('error', 'store failed', { text, pool, failures: failures + 1 });
      this.#owner.onAccessFailed({
        code: callFailures.storeFailed,
        message: `the store has failed: ${text}`,
      });
      return;
    }
    if (failures === 0) this.#host.log('warn', 'store operation retried', { text, pool });
    this.#timer = this.#host.setTimer(withJitterMs(backOffMs(retryDelayMs, failures), this.#host), retry);
  }

  #onUnreadable(text: string): void {
    this.#host.log('error', 'entry unreadable', { text, pool: this.#parts.pool, name: this.#session.name });
    this.#owner.onAccessFailed({ code: callFailures.stateRefused, message: text });
  }
}

function hasSameTags(first: Snapshot, second: Snapshot): boolean {
  return first.sessionTag === second.sessionTag && first.callEntry?.tag === second.callEntry?.tag;
}
