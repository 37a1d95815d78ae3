// How a session's entry lies in the store (docs/reference/formats/named-sessions.md).
//
// A long call writes often, but changes only `open` and `next`. Those then live in a call entry, so that the state is not written again.
// The two entries still behave as one: a write that changes anything else first freezes the call entry, and then replaces the session's.
import type { StorePort } from './holder-parts.ts';
import { namesOfParts } from './journal-parts.ts';
import { decodeEntry, encodeEntry, encodeSideEntry, noEntry } from './session-entry.ts';
import type { OpenCall, SessionEntry } from './session-entry.ts';
import { unlessFailed } from './store-operations.ts';
import type { OnResult } from './store-operations.ts';

/** Until a call's writes of the whole entry add up to this length, they cost less than the three operations for a call entry. */
const shortCallLength = 16_384;
/** A call entry that nothing has been written to. The session's entry then has the call. */
const unusedValue = encodeSideEntry({});

/** A session as it was read or written. */
export interface Snapshot {
  readonly entry: SessionEntry;
  /** Differs for each change of `entry`. '' if there is none. */
  readonly tag: string;
  /** The tag of the session's own entry. */
  readonly sessionTag: string;
  readonly callEntry?: { readonly name: string; readonly tag: string; readonly isFrozen: boolean };
}

export type Unreadable = 'damaged' | 'newer';

export const noSnapshot: Snapshot = { entry: noEntry, tag: '', sessionTag: '' };

export function isLongCall({ state, open }: SessionEntry): boolean {
  if (open === undefined) return false;
  const entryLength = (state?.length ?? 0) + lengthOf(open.journal);
  return open.parts !== undefined || entryLength * open.journal.length > shortCallLength;
}

/** @param tag of the write to the session's entry that names it */
export function callEntryNameOf(tag: string): string {
  return `#call/${tag}`;
}

/** @returns the entries that only the earlier snapshots need */
export function unusedNames(earlier: readonly Snapshot[], { entry, callEntry }: Snapshot): string[] {
  // A repeat continues the parts under another id, so their first writer tells one journal from another.
  const [firstWriter] = entry.open?.parts?.[0] ?? [];
  const names = earlier.flatMap(({ entry: { open }, callEntry: used }) => [
    ...(used === undefined || used.name === callEntry?.name ? [] : [used.name]),
    ...(open?.parts?.[0]?.[0] === firstWriter ? [] : namesOfParts(open?.parts)),
  ]);
  return [...new Set(names)];
}

export function lengthOf(segments: readonly string[]): number {
  return segments.reduce((length, segment) => length + segment.length, 0);
}

/** Reads a session, and replaces it by compare-and-set. It repeats nothing that fails. */
export class StoredSession {
  readonly name: string;
  readonly #store: StorePort;

  constructor(store: StorePort, name: string) {
    this.name = name;
    this.#store = store;
  }

  /** @param lostAtTag with this tag, the session's entry has named a call entry that was gone */
  read(onEnd: OnResult<Snapshot | Unreadable>, lostAtTag?: string): void {
    this.#store.get(
      this.name,
      unlessFailed(onEnd, (stored) => {
        if (stored === undefined) return onEnd({ value: noSnapshot });
        const decoded = decodeEntry(stored.value);
        if (typeof decoded === 'string') return onEnd({ value: decoded });
        const { callEntry: name, ...entry } = decoded;
        const snapshot = { entry, tag: stored.tag, sessionTag: stored.tag };
        if (name === undefined || entry.open === undefined) onEnd({ value: snapshot });
        else if (stored.tag !== lostAtTag) this.#readCallEntry(name, snapshot, onEnd);
        // Somebody has removed it by hand. The journal lacks its end, so nothing may continue the call unasked.
        else onEnd({ value: { ...snapshot, entry: { ...entry, open: { ...entry.open, isStopped: true } } } });
      }),
    );
  }

  /** @param onEnd gets undefined if the session is no longer as `before` */
  write(before: Snapshot, entry: SessionEntry, tag: string, onEnd: OnResult<Snapshot | undefined>): void {
    const { callEntry } = before;
    if (callEntry === undefined || callEntry.isFrozen) return this.#replace(before, entry, tag, onEnd);
    const isFrozen = !changesOnlyCall(before.entry, entry);
    const { open, next } = isFrozen ? before.entry : entry;
    const value = encodeSideEntry({ open, next, frozenAt: isFrozen ? before.tag : undefined });
    this.#store.set(
      callEntry.name,
      { tag, value },
      callEntry.tag,
      unlessFailed(onEnd, (isWritten) => {
        if (!isWritten) onEnd({ value: undefined });
        else if (isFrozen) this.#replace(before, entry, tag, onEnd);
        else onEnd({ value: { ...before, entry, tag, callEntry: { ...callEntry, tag } } });
      }),
    );
  }

  #readCallEntry(name: string, session: Snapshot, onEnd: OnResult<Snapshot | Unreadable>): void {
    this.#store.get(
      name,
      unlessFailed(onEnd, (stored) => {
        if (stored?.value === unusedValue)
          return onEnd({ value: { ...session, callEntry: { name, tag: stored.tag, isFrozen: false } } });
        const decoded = stored && decodeEntry(stored.value, { ...session.entry, next: undefined });
        if (stored === undefined || decoded === undefined) return this.read(onEnd, session.tag); // its call has ended
        if (typeof decoded === 'string') return onEnd({ value: decoded });
        const { frozenAt, ...entry } = decoded;
        const callEntry = { name, tag: stored.tag, isFrozen: frozenAt !== undefined };
        onEnd({ value: { ...session, entry, tag: frozenAt ?? stored.tag, callEntry } });
      }),
    );
  }

  #replace(before: Snapshot, entry: SessionEntry, tag: string, onEnd: OnResult<Snapshot | undefined>): void {
    const name = isLongCall(entry) ? callEntryNameOf(tag) : undefined;
    const onWritten = (isWritten: boolean): void => {
      const callEntry = name === undefined ? {} : { callEntry: { name, tag, isFrozen: false } };
      onEnd({ value: isWritten ? { entry, tag, sessionTag: tag, ...callEntry } : undefined });
    };
    const replace = (): void => {
      const stored = { tag, value: encodeEntry(entry, name), isUnfinished: entry.open !== undefined };
      this.#store.set(this.name, stored, before.sessionTag, unlessFailed(onEnd, onWritten));
    };
    // It exists before anybody knows its name, so a late write cannot bring it back once it is removed.
    if (name === undefined) replace();
    else this.#store.set(name, { tag, value: unusedValue }, '', unlessFailed(onEnd, replace));
  }
}

function changesOnlyCall(before: SessionEntry, after: SessionEntry): boolean {
  const members = Object.keys({ ...before, ...after }) as (keyof SessionEntry)[];
  const isSameCall = (open: OpenCall | undefined): boolean => open?.id === before.open?.id;
  return (
    isSameCall(after.open) &&
    members.every((member) => member === 'open' || member === 'next' || before[member] === after[member])
  );
}
