// What a store keeps of a named session. It is stored data (docs/reference/formats/named-sessions.md). All that the application has put
// in is sealed by servers; the rest has only random ids, counts and times.
import { isRecord } from '../call-messages.ts';
import type { StepStatus } from '../call-messages.ts';

/** An entry has version 2 only while it needs a call entry, so a holder of 1.0.0 can use all others. */
const newestVersion = 2;
/** A holder that has not written for this long counts as dead. That only decides who waits: compare-and-set decides who counts. */
export const leaseMs = 5_000;
/** How long after a server has asked for a write the lease is surely live, by any holder's clock. Those may differ by a second. */
export const maxConfirmationMs = leaseMs - 1_000;
/** How many ended calls an entry remembers. */
export const maxEndedCalls = 64;
/** Answers are kept for retries only: the newest ones up to this length in all, and for this time. */
const keptAnswers = { length: 32_768, forMs: 600_000 };

/** All times in an entry are Unix milliseconds, by the clock of the holder that wrote them. */
export interface Lease {
  /** Drawn at random for each try of a call. */
  readonly holder: string;
  /** 0 once the holder has given it up. */
  readonly untilMs: number;
}

/** The call with steps that the sealed state names as unfinished. */
export interface OpenCall extends Lease {
  readonly id: string;
  /** The id of the call that has last run or stopped it. That differs from `id` for a resume. */
  readonly caller: string;
  /** Earlier tries of that caller. A later try takes the call over. */
  readonly tries: number;
  readonly startedAtMs: number;
  readonly isStream: boolean;
  readonly isStopped: boolean;
  /** Its caller's connection has closed, and its holder runs it on alone. */
  readonly isUnattended?: boolean | undefined;
  /** What a Stop would meet. Cleanup counts as `uninterrupted`. */
  readonly steps?: StepStatus | undefined;
  /** The start of a long journal. */
  readonly parts?: JournalParts | undefined;
  /** The sealed segments behind `parts`, in base64. The first segment of all also has the input. */
  readonly journal: readonly string[];
  /** Of its method and input, from its first server. Undefined if that has not recorded the caller. */
  readonly fingerprint?: string | undefined;
  /** Its caller has no `key` for a repeat. */
  readonly isKeyless?: boolean | undefined;
}

/** Each run that has written parts of the journal, and how many. */
export type JournalParts = readonly (readonly [writer: string, count: number])[];

/** A call without a key that has succeeded without its caller. */
export interface UnclaimedCall {
  readonly id: string;
  readonly fingerprint: string;
  readonly untilMs: number;
}

/** A call that must not run again. */
export interface EndedCall {
  readonly id: string;
  /** The holder that has written this. */
  readonly holder: string;
  readonly atMs: number;
  /**
   * `stopped`: it is a stream that has ended cleanly at a Stop. `dropped`: it was abandoned, or continued by another call. `withdrawn`: it was
   * stopped before it had any effect. `unchanged`: a retry has answered without a change, which ends only the tries before that one.
   */
  readonly outcome: 'returned' | 'threw' | 'stopped' | 'dropped' | 'withdrawn' | 'unchanged';
  /** With `unchanged`: how many tries are over. */
  readonly tries?: number | undefined;
  /** With `dropped`: the end of its lease. Until then, a step that was confirmed earlier may start. */
  readonly untilMs?: number | undefined;
  /** Of a stream. */
  readonly items?: number | undefined;
  /** Sealed, in base64. */
  readonly answer?: string | undefined;
}

export interface SessionEntry {
  /** Random, and set with the first ended call. It tells the entry from a removed one of the same name. */
  readonly id?: string | undefined;
  /** The sealed cookie in base64. Null if the session was deleted, or has not been changed yet. */
  readonly state: string | null;
  readonly open?: OpenCall | undefined;
  /** A call that has lost a race, or waits for `open`. Other changes let it go first, or a slow call would never win. */
  readonly next?: Lease | undefined;
  /** The oldest first. */
  readonly ended: readonly EndedCall[];
  /** All calls that have ever been in `ended`. */
  readonly endedCount: number;
  /** The end of the last call that has been dropped from `ended`. */
  readonly forgottenAtMs?: number | undefined;
  /** Finished keys that have left the state, and have no entries of their own yet. The oldest first. */
  readonly keys?: readonly string[] | undefined;
  readonly hasKeyEntries?: boolean | undefined;
  readonly unclaimed?: readonly UnclaimedCall[] | undefined;
}

interface DecodedEntry extends SessionEntry {
  /** In a session's entry: the name of the entry that has newer values of `open` and `next`. */
  readonly callEntry?: string;
  /** In a call entry that must not change any more: the tag that it had before. */
  readonly frozenAt?: string;
}

/** How many calls had ended in an entry. That says nothing about another entry. */
export interface CallCount {
  readonly entryId?: string | undefined;
  readonly count: number;
}

export const noEntry: SessionEntry = { state: null, ended: [], endedCount: 0 };

export function callCountOf({ id, endedCount }: SessionEntry): CallCount {
  return { entryId: id, count: endedCount };
}

/** A lease far in the future is from a wrong clock, and would block the session for that long. */
export function isLive(lease: Lease | undefined, nowMs: number): boolean {
  return lease !== undefined && lease.untilMs > nowMs && lease.untilMs <= nowMs + 3 * leaseMs;
}

/** Whether a later change or a sweep may resume the call. It needs the first caller, and must not override a Stop. */
export function isFinishable(open: OpenCall, nowMs: number): boolean {
  return !isLive(open, nowMs) && !open.isStopped && open.fingerprint !== undefined;
}

export function withEnded(entry: SessionEntry, call: EndedCall): SessionEntry {
  const all = [...entry.ended, call];
  const ended: EndedCall[] = [];
  let answersLength = 0;
  for (const each of all.slice(-maxEndedCalls).reverse()) {
    answersLength += each.answer?.length ?? 0;
    const keepsAnswer = answersLength <= keptAnswers.length && call.atMs - each.atMs <= keptAnswers.forMs;
    ended.unshift(keepsAnswer ? each : { ...each, answer: undefined });
  }
  const forgottenAtMs = all.at(-maxEndedCalls - 1)?.atMs ?? entry.forgottenAtMs;
  return { ...entry, id: entry.id ?? call.holder, ended, endedCount: entry.endedCount + 1, forgottenAtMs };
}

/** Keeps the tries before this one from writing. */
export function withTriesEnded(
  entry: SessionEntry,
  { caller, tries, holder }: Pick<OpenCall, 'caller' | 'tries' | 'holder'>,
  atMs: number,
): SessionEntry {
  return withEnded(entry, { id: caller, holder, atMs, outcome: 'unchanged', tries });
}

/** Gives this holder the next turn, or renews that. @returns undefined if another holder has it, or if no renewal is due */
export function withTurn(entry: SessionEntry, holder: string, nowMs: number): SessionEntry | undefined {
  const { next } = entry;
  const isDue = next?.holder === holder ? next.untilMs - nowMs < leaseMs / 2 : !isLive(next, nowMs);
  return isDue ? { ...entry, next: { holder, untilMs: nowMs + leaseMs } } : undefined;
}

/** Gives up a holder's turn, and its lease unless it keeps that. @returns undefined if it has neither */
export function withoutLeases(
  entry: SessionEntry,
  holder: string,
  keepsCall: boolean,
): SessionEntry | undefined {
  const { open, next } = entry;
  const holdsCall = open?.holder === holder && open.untilMs > 0 && !keepsCall;
  const holdsTurn = next?.holder === holder;
  if (!holdsCall && !holdsTurn) return undefined;
  return { ...entry, open: holdsCall ? { ...open, untilMs: 0 } : open, next: holdsTurn ? undefined : next };
}

/** Removes the open call, if there is one, and keeps its caller from continuing it. */
export function withOpenDropped(entry: SessionEntry, holder: string, atMs: number): SessionEntry {
  if (entry.open === undefined) return entry;
  const { id, untilMs } = entry.open;
  return withEnded({ ...entry, open: undefined }, { id, holder, atMs, outcome: 'dropped', untilMs });
}

/** The ids of ended calls stay, or a late retry of one would bring the session back. */
export function withStateDeleted(entry: SessionEntry): SessionEntry {
  return { ...entry, state: null, ended: entry.ended.map((call) => ({ ...call, answer: undefined })) };
}

export function encodeEntry(entry: SessionEntry, callEntry: string | undefined): string {
  return JSON.stringify({ version: callEntry === undefined ? 1 : newestVersion, ...entry, callEntry });
}

/** For a call entry, a part of a journal, or a key. */
export function encodeSideEntry(members: object): string {
  return JSON.stringify({ version: newestVersion, ...members });
}

export function parseEntry(text: string): Fields | undefined {
  try {
    const parsed: unknown = JSON.parse(text);
    return isRecord(parsed) ? parsed : undefined;
  } catch {
    return undefined;
  }
}

/** @param session for a call entry: the entry whose members it replaces */
export function decodeEntry(text: string, session?: SessionEntry): DecodedEntry | 'damaged' | 'newer' {
  const { version, ...members } = parseEntry(text) ?? {};
  const entry = { ...session, ...members };
  if (typeof version === 'number' && version > newestVersion) return 'newer';
  return (version === 1 || version === newestVersion) && isEntry(entry) ? entry : 'damaged';
}

type Fields = Readonly<Record<string, unknown>>;

const isText = (value: unknown): boolean => typeof value === 'string' && value !== '';
const isNumber = (value: unknown): boolean => typeof value === 'number';

const isList = (value: unknown, each: (item: unknown) => boolean): boolean =>
  Array.isArray(value) && value.every(each);

export function isSegments(value: unknown): value is string[] {
  return isList(value, isText);
}

function isEntry(entry: Fields): entry is Fields & DecodedEntry {
  const { id, state, open, next, ended, endedCount, forgottenAtMs = 0, keys = [], unclaimed = [] } = entry;
  return (
    [id, entry['callEntry'], entry['frozenAt']].every((text) => text === undefined || isText(text)) &&
    isList(keys, isText) &&
    isList(unclaimed, isRecord) &&
    (state === null ? open === undefined : isText(state)) &&
    (open === undefined || isOpenCall(open)) &&
    (next === undefined || isLease(next)) &&
    isList(ended, isEndedCall) &&
    [endedCount, forgottenAtMs].every(isNumber)
  );
}

function isLease(lease: unknown): lease is Fields {
  return isRecord(lease) && isText(lease['holder']) && isNumber(lease['untilMs']);
}

function isOpenCall(open: unknown): boolean {
  if (!isLease(open)) return false;
  const { id, caller, tries, startedAtMs, isStream, isStopped, journal, parts } = open;
  return (
    [id, caller].every(isText) &&
    [tries, startedAtMs].every(isNumber) &&
    [isStream, isStopped].every((flag) => typeof flag === 'boolean') &&
    isSegments(journal) &&
    (parts === undefined
      ? journal.length > 0
      : isList(parts, (part) => Array.isArray(part) && isText(part[0]) && isNumber(part[1])))
  );
}

function isEndedCall(call: unknown): boolean {
  if (!isRecord(call)) return false;
  const { id, holder, atMs, outcome, tries = 0, items = 0, answer } = call;
  return (
    [id, holder, outcome].every(isText) &&
    [atMs, tries, items].every(isNumber) &&
    (answer === undefined || isText(answer))
  );
}
