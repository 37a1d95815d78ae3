import type { StepStatus } from '../call-messages.ts';
import type { EntryAccess } from './entry-access.ts';
import { keysMovedAtOnce, writeKeyEntries } from './moved-keys.ts';
import { endedTries, endOf, mustYield } from './next-move.ts';
import {
  isLive,
  leaseMs,
  withEnded,
  withOpenDropped,
  withStateDeleted,
  withTriesEnded,
} from './session-entry.ts';
import type { OpenCall, SessionEntry } from './session-entry.ts';
import { withUnclaimed } from './unclaimed-calls.ts';

/** The call for which a run writes. */
export interface Writer {
  readonly access: EntryAccess;
  readonly id: string;
  readonly caller: string;
  readonly tries: number;
  readonly holder: string;
  readonly isStream: boolean;
  readonly isStopped: boolean;
  readonly isUnattended: boolean;
  /** Its first caller will not get the answer from this run. */
  readonly lacksCaller: boolean;
  /** An earlier try may have changed the state already. */
  readonly mayOnlyRead: boolean;
  /** On the wall clock. */
  readonly nowMs: number;
}

interface StepsProgress extends Pick<OpenCall, 'parts' | 'journal'> {
  readonly state: string;
  /** What stays with the call from its claim on. */
  readonly origin: Pick<OpenCall, 'fingerprint' | 'isKeyless'>;
  readonly steps: StepStatus | undefined;
  /** False if the run has ended, and leaves the call unfinished. */
  readonly keepsLease: boolean;
  /** It could only be resumed on a shortened state. Its user has to ask for that, as after a Stop. */
  readonly hasOverflowed?: boolean;
}

interface CallEnd {
  /** Null deletes the session. */
  readonly state: string | null;
  readonly hasReturned: boolean;
  /** The state no longer names an unfinished call: its own, or one that had overflowed. */
  readonly isFinished: boolean;
  readonly items: number;
  readonly answer: string | undefined;
  readonly movedKeys: readonly string[];
}

/**
 * What one run of a call writes to the entry. Each write holds only if the run still counts: either the entry has the state on which it began,
 * or it names this holder for the open call. Writes of others that change neither, such as a place in line, are carried along.
 */
export class RunWrites {
  readonly #writer: Writer;
  readonly #base: SessionEntry;
  /** `claiming` from its first write of steps until that is known to have taken effect. */
  #claim: 'none' | 'claiming' | 'held';

  constructor(writer: Writer, holdsCall: boolean) {
    this.#writer = writer;
    this.#base = writer.access.entry;
    this.#claim = holdsCall ? 'held' : 'none';
  }

  get claim(): 'none' | 'claiming' | 'held' {
    return this.#claim;
  }

  /** It holds the open call, or the next turn. */
  get hasLease(): boolean {
    const { access, holder } = this.#writer;
    return this.#claim === 'held' || access.entry.next?.holder === holder;
  }

  get isOvertaken(): boolean {
    return !this.#counts(this.#writer.access.entry);
  }

  storeSteps(
    { state, origin, parts, journal, steps, keepsLease, hasOverflowed }: StepsProgress,
    onEnd: (isStored: boolean) => void,
  ): void {
    const { access, id, caller, tries, holder, isStream } = this.#writer;
    const isStopped = this.#writer.isStopped || hasOverflowed === true;
    if (this.#claim === 'none') this.#claim = 'claiming';
    const change = (entry: SessionEntry): SessionEntry | undefined => {
      if (!this.#counts(entry)) return undefined;
      const { nowMs } = this.#writer;
      const own = entry.open?.id === id ? entry.open : undefined;
      const { fingerprint, isKeyless } = own ?? origin;
      const open = {
        ...{ id, caller, tries, holder, untilMs: keepsLease ? nowMs + leaseMs : 0 },
        ...{ startedAtMs: own?.startedAtMs ?? nowMs, isStream: isStream || own?.isStream === true },
        ...{ isStopped, isUnattended: this.#writer.isUnattended || undefined, steps },
        ...{ fingerprint, isKeyless, parts, journal },
      };
      return { ...this.#withoutTurn(own ? entry : withOpenDropped(entry, holder, nowMs)), state, open };
    };
    access.update(change, (isWritten) => {
      if (isWritten) this.#claim = 'held';
      else if (this.#claim === 'claiming') this.#claim = 'none';
      onEnd(isWritten);
    });
  }

  /** First gives the entry's oldest keys entries of their own. They are finished whatever becomes of this call. */
  storeEnd(end: CallEnd, onEnd: (isStored: boolean) => void): void {
    const { access } = this.#writer;
    const { entry } = access;
    const oldest = entry.keys?.slice(0, keysMovedAtOnce) ?? [];
    if (oldest.length < keysMovedAtOnce) return this.#writeEnd(end, [], onEnd);
    access.perform(
      (onResult) => writeKeyEntries(access.store, entry, oldest, onResult),
      () => this.#writeEnd(end, oldest, onEnd),
    );
  }

  #writeEnd(
    { state, hasReturned, isFinished, items, answer, movedKeys }: CallEnd,
    storedKeys: readonly string[],
    onEnd: (isStored: boolean) => void,
  ): void {
    const { access, id, holder, isStream, isStopped } = this.#writer;
    const change = (entry: SessionEntry): SessionEntry | undefined => {
      if (!this.#counts(entry)) return undefined;
      const atMs = this.#writer.nowMs;
      const { open } = entry;
      const keys = [...(entry.keys ?? []).filter((key) => !storedKeys.includes(key)), ...movedKeys];
      let rest: SessionEntry = { ...this.#withoutTurn(entry), keys: keys.length > 0 ? keys : undefined };
      if (storedKeys.length > 0) rest = { ...rest, hasKeyEntries: true };
      if (open?.id === id) rest = { ...rest, open: undefined };
      else if (isFinished || state === null) rest = withOpenDropped(rest, holder, atMs);
      const isUnclaimed = isFinished && hasReturned && this.#writer.lacksCaller;
      if (isUnclaimed && open?.isKeyless === true && open.fingerprint !== undefined)
        rest = withUnclaimed(rest, id, open.fingerprint, atMs);
      const endsAtStop = isStopped && (isStream || open?.isStream === true) && state !== null;
      const outcome = !hasReturned ? 'threw' : endsAtStop ? 'stopped' : 'returned';
      const ended = { id, holder, atMs, outcome, items: items === 0 ? undefined : items, answer } as const;
      return withEnded(state === null ? withStateDeleted(rest) : { ...rest, state }, ended);
    };
    access.update(change, (isWritten) => onEnd(isWritten || endOf(access.entry, { id })?.holder === holder));
  }

  /**
   * A retry has answered without a change. An earlier try may still be on its way, and would find another state, so this ends those.
   * It waits for nobody, and is overtaken only if one of them may have written.
   */
  endEarlierTries(onEnd: (isStored: boolean) => void): void {
    const { access, id, caller, tries, isStream, mayOnlyRead } = this.#writer;
    if (tries === 0 || mayOnlyRead) return onEnd(true);
    // A subscription may outlast any number of changes.
    const mayHaveWritten = (entry: SessionEntry): boolean =>
      (access.hasMissedCalls && !isStream) || entry.open?.id === id || endOf(entry, { id }) !== undefined;
    const change = (entry: SessionEntry): SessionEntry | undefined => {
      if (mayHaveWritten(entry) || endedTries(entry, { caller }) >= tries) return undefined;
      return withTriesEnded(entry, this.#writer, this.#writer.nowMs);
    };
    access.update(change, (isWritten) => onEnd(isWritten || !mayHaveWritten(access.entry)));
  }

  /** A read stores a state that differs only in its key or its defaults. It waits for nobody: a running call stores its own state. */
  storeRenewed(state: string, onEnd: (isStored: boolean) => void): void {
    const { access, holder, isStream } = this.#writer;
    if (this.#base.state === null) return onEnd(true); // a server of 1.0.0 asks for this, which would claim the id
    const isOnBase = (entry: SessionEntry): boolean => entry.state === this.#base.state;
    access.update(
      (entry) =>
        isOnBase(entry) && !mustYield(entry, holder, this.#writer.nowMs) ? { ...entry, state } : undefined,
      // The answer may show defaults that another call has drawn differently.
      (isWritten) => onEnd(isWritten || isStream || isOnBase(access.entry) || access.entry.state === state),
    );
  }

  /** Keeps its place in line while a slow method runs. */
  renewTurn(onEnd: () => void): void {
    const { access, holder } = this.#writer;
    access.update(
      (entry) =>
        entry.next?.holder === holder
          ? { ...entry, next: { holder, untilMs: this.#writer.nowMs + leaseMs } }
          : undefined,
      onEnd,
    );
  }

  #counts(entry: SessionEntry): boolean {
    const { id, caller, tries, holder, isStopped, nowMs, access } = this.#writer;
    if (entry.open?.holder === holder) return true;
    if (!isStopped && tries < endedTries(entry, { caller })) return false;
    if (this.#writer.mayOnlyRead || access.hasMissedCalls) return false;
    if (this.#claim === 'held' || entry.open?.id === id || endOf(entry, { id }) !== undefined) return false;
    // A session that was deleted meanwhile has no state again.
    const isOnBase =
      entry.state === this.#base.state &&
      (entry.state !== null || entry.endedCount === this.#base.endedCount);
    return isOnBase && access.doubt !== 'lasting' && !mustYield(entry, holder, nowMs);
  }

  #withoutTurn(entry: SessionEntry): SessionEntry {
    const { holder, nowMs } = this.#writer;
    const isOthers = entry.next?.holder !== holder && isLive(entry.next, nowMs);
    return isOthers ? entry : { ...entry, next: undefined };
  }
}
