import { backOffMs, withJitterMs } from '@rserpool/pool-engine';
import type { Host, Timer } from '@rserpool/pool-engine';
import { callFailures } from '../call-failures.ts';
import type { CallFailure } from '../call-failures.ts';
import { randomName } from '../server/session-history.ts';
import type { HolderParts, StoreResult } from './holder-parts.ts';
import { callCountOf, decodeEntry, encodeEntry, maxEndedCalls, noEntry } from './session-entry.ts';
import type { CallCount, SessionEntry } from './session-entry.ts';

const operationTimeoutMs = 3_000;
const retryDelayMs = { min: 10, max: 500 };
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
  /** How long the store may keep failing. */
  readonly patienceMs: number;
  /** The operation that was under way does not call back. */
  onAccessFailed(failure: CallFailure): void;
}

/** One call's reads and writes of its session's entry, one at a time. It retries what fails, and knows which writes are in doubt. */
export class EntryAccess {
  /** As it was last read or written. */
  entry = noEntry;
  readonly #parts: HolderParts;
  readonly #host: Host;
  readonly #name: string;
  readonly #owner: AccessOwner;
  #tag = '';
  /** The timeout of an operation, or the pause before a retry. Defined exactly while it is busy. */
  #timer: Timer | undefined;
  #outage: { readonly sinceMs: number; readonly text: string; readonly failures: number } | undefined;
  /**
   * - `none`: each write so far is known to have taken effect or not.
   * - `pending`: one may have replaced the entry with `#tag`, or may still do so.
   * - `refused`: the store has refused one. A driver that resends commands also says that of a write which has taken effect.
   * - `lasting`: so many calls have ended since that the entry cannot tell.
   */
  #doubt: Doubt = 'none';
  /** Defined if another try may end the call. It is none of the ended calls that `checked` counts. */
  #watched: { readonly id: string; readonly sinceMs: number; checked: CallCount } | undefined;

  constructor(parts: HolderParts, sessionId: string, owner: AccessOwner) {
    this.#parts = parts;
    this.#host = parts.client.options.host;
    this.#name = `${encodeURIComponent(parts.pool)}/${sessionId}`;
    this.#owner = owner;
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
    if (this.#watched === undefined) return false;
    if (this.wasRemoved) return true;
    const [{ checked, sinceMs }, { endedCount, forgottenAtMs = 0 }] = [this.#watched, this.entry];
    return endedCount - checked.count > maxEndedCalls && forgottenAtMs + maxClockSkewMs > sinceMs;
  }

  /** The application has removed the entry that the watched call has known, with all its ended calls. */
  get wasRemoved(): boolean {
    const entryId = this.#watched?.checked.entryId;
    return entryId !== undefined && entryId !== this.entry.id;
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

  read(onRead: () => void): void {
    this.#get(() => {
      this.#outage = undefined;
      onRead();
    });
  }

  /**
   * Replaces the entry by compare-and-set. If that is refused or fails, the entry is read again, and `change` decides anew. So `change`
   * has to recognise its own earlier write, if another has followed that. It may call back at once.
   */
  update(change: EntryChange, onEnd: (isWritten: boolean) => void): void {
    const entry = change(this.entry);
    if (entry === undefined) {
      this.#outage = undefined;
      onEnd(false);
      return;
    }
    const [expectedTag, doubtBefore] = [this.#tag, this.#doubt];
    const stored = { tag: randomName(this.#host), value: encodeEntry(entry) };
    const onWritten = (): void => {
      this.#outage = undefined;
      onEnd(true);
    };
    const onReread = (): void => (this.#tag === stored.tag ? onWritten() : this.update(change, onEnd));
    const startOver = (): void => this.#get(onReread);
    if (doubtBefore === 'none') this.#doubt = 'pending';
    this.#operate<boolean>(
      (onResult) => this.#parts.store.set(this.#name, stored, expectedTag, onResult),
      (isWritten) => {
        if (!isWritten) {
          if (doubtBefore === 'none') this.#doubt = 'refused';
          this.#get(() => {
            if (this.#tag !== expectedTag) onReread();
            else this.#onError("'set' has refused the tag that 'get' returns", startOver);
          });
          return;
        }
        if (this.#doubt === 'pending') this.#doubt = 'none';
        this.entry = entry;
        this.#tag = stored.tag;
        onWritten();
      },
      startOver,
    );
  }

  /** Nothing calls back any more. @param lastChange is tried once, without waiting for the outcome */
  close(lastChange?: EntryChange): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    const entry = lastChange?.(this.entry);
    if (entry === undefined) return;
    const stored = { tag: randomName(this.#host), value: encodeEntry(entry) };
    this.#parts.store.set(this.#name, stored, this.#tag, () => undefined);
  }

  #get(onRead: () => void): void {
    this.#operate(
      (onResult: Parameters<HolderParts['store']['get']>[1]) => this.#parts.store.get(this.#name, onResult),
      (stored) => {
        const entry = stored === undefined ? noEntry : decodeEntry(stored.value);
        if (typeof entry === 'string') return this.#onUnreadable(unreadable[entry]);
        const tag = stored?.tag ?? '';
        if (this.#doubt === 'refused') this.#doubt = 'none';
        if (this.#doubt === 'pending' && tag !== this.#tag)
          this.#doubt = entry.endedCount - this.entry.endedCount > maxEndedCalls ? 'lasting' : 'none';
        this.entry = entry;
        this.#tag = tag;
        this.#checkEndedCalls();
        onRead();
      },
      () => this.#get(onRead),
    );
  }

  #checkEndedCalls(): void {
    const [watched, { entry }] = [this.#watched, this];
    if (watched === undefined || this.hasMissedCalls) return;
    if (!entry.ended.some(({ id }) => id === watched.id)) watched.checked = callCountOf(entry);
  }

  #operate<Value>(
    start: (onResult: (result: StoreResult<Value>) => void) => void,
    onValue: (value: Value) => void,
    retry: () => void,
  ): void {
    const startMs = this.#host.nowMs();
    const onResult = (result: StoreResult<Value>): void => {
      if (this.#timer !== timer) return;
      timer.cancel();
      this.#timer = undefined;
      if ('value' in result) onValue(result.value);
      else this.#onError(result.error, result.isPermanent === true ? undefined : retry, startMs);
    };
    const timer = this.#host.setTimer(operationTimeoutMs, () =>
      onResult({ error: `no answer after ${operationTimeoutMs} ms` }),
    );
    this.#timer = timer;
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
    this.#host.log('error', 'entry unreadable', { text, pool: this.#parts.pool, name: this.#name });
    this.#owner.onAccessFailed({ code: callFailures.stateRefused, message: text });
  }
}
