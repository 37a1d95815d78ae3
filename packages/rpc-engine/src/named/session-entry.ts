// What a store keeps of a named session. It is stored data (docs/reference/formats/named-sessions.md). All that the application has put
// in is sealed by servers; the rest has only random ids, counts and times.
import { isRecord } from '../call-messages.ts';
import type { StepStatus } from '../call-messages.ts';

const entryVersion = 1;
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
  /** Sealed segments in base64. The first one also has the input. */
  readonly journal: readonly string[];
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

export function encodeEntry(entry: SessionEntry): string {
  return JSON.stringify({ version: entryVersion, ...entry });
}

export function decodeEntry(text: string): SessionEntry | 'damaged' | 'newer' {
  let parsed: unknown;
  try {
    parsed = JSON.parse(text);
  } catch {
    return 'damaged';
  }
  if (!isRecord(parsed)) return 'damaged';
  const { version, ...entry } = parsed;
  if (typeof version === 'number' && version > entryVersion) return 'newer';
  return version === entryVersion && isEntry(entry) ? entry : 'damaged';
}

type Fields = Readonly<Record<string, unknown>>;

const isText = (value: unknown): boolean => typeof value === 'string' && value !== '';
const isNumber = (value: unknown): boolean => typeof value === 'number';

function isEntry(entry: Fields): entry is Fields & SessionEntry {
  const { id, state, open, next, ended, endedCount, forgottenAtMs = 0 } = entry;
  return (
    (id === undefined || isText(id)) &&
    (state === null ? open === undefined : isText(state)) &&
    (open === undefined || isOpenCall(open)) &&
    (next === undefined || isLease(next)) &&
    Array.isArray(ended) &&
    ended.every(isEndedCall) &&
    [endedCount, forgottenAtMs].every(isNumber)
  );
}

function isLease(lease: unknown): lease is Fields {
  return isRecord(lease) && isText(lease['holder']) && isNumber(lease['untilMs']);
}

function isOpenCall(open: unknown): boolean {
  if (!isLease(open)) return false;
  const { id, caller, tries, startedAtMs, isStream, isStopped, journal } = open;
  return (
    [id, caller].every(isText) &&
    [tries, startedAtMs].every(isNumber) &&
    [isStream, isStopped].every((flag) => typeof flag === 'boolean') &&
    Array.isArray(journal) &&
    journal.length > 0 &&
    journal.every(isText)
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
