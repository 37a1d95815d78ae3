// What a call does about the entry that it has just read.
import { needsDeparture } from '../stopping.ts';
import { isLive } from './session-entry.ts';
import type { EndedCall, OpenCall, SessionEntry } from './session-entry.ts';

/** What a call knows about itself. */
export interface Standing {
  /** Its id in the entry. For a resume, that is the id of the call which it continues. */
  readonly id: string;
  readonly caller: string;
  readonly tries: number;
  readonly holder: string;
  /** `leave`: a stream without steps was left at an item, up to which its changes count. */
  readonly purpose: 'call' | 'stop' | 'leave';
  /** It may have ended longer ago than the entry remembers. */
  readonly mayBeForgotten: boolean;
  /** It continues a stream that is not known to change anything. That may run again however old it is, as long as it only reads. */
  readonly mayBeSubscription: boolean;
  /** It has asked for this very call, and has no items that another reader has continued. */
  readonly mayAwaitStream: boolean;
  /** Its own caller has gone. */
  readonly isUnattended: boolean;
  /** The caller of a Stop that this call has come after. Only such a Stop may be overridden. */
  readonly knownStop: string | undefined;
  /** Another call has kept it from changing the state, or it has lost a race. */
  readonly isWriter: boolean;
  /** The change before it in its holder has just ended, so it needs no turn if the session is free. */
  readonly isNextInQueue: boolean;
  /** It repeats the open call, and has waited so long that a step may hang. */
  readonly mayInterrupt: boolean;
  /** The open call whose method and input it has. */
  readonly repeats: string | undefined;
}

export type Move =
  /** Run the method on the stored state. */
  | { readonly type: 'start' }
  /** Take the lease of the open call, and continue its journal. */
  | { readonly type: 'take-over'; readonly open: OpenCall }
  /** Wait for the open call, which is its own. */
  | { readonly type: 'wait' }
  /** Wait for its turn to change the state. */
  | { readonly type: 'queue' }
  /** Note a Stop for which no server has anything to do. */
  | { readonly type: 'halt'; readonly open: OpenCall }
  /** Keep a call that was stopped before its first write from making one. */
  | { readonly type: 'withdraw' }
  /** Keep its earlier tries from continuing the open call, before it fails. */
  | { readonly type: 'supersede' }
  | { readonly type: 'conclude'; readonly ended: EndedCall }
  | { readonly type: 'fail'; readonly reason: Refusal };

export type Refusal = 'forgotten' | 'stopped' | 'taken-over' | 'superseded' | 'not-stoppable' | 'not-reader';

export function nextMove(entry: SessionEntry, call: Standing, nowMs: number): Move {
  const { open } = entry;
  const ended = endOf(entry, call);
  if (ended !== undefined) return { type: 'conclude', ended };
  if (call.purpose === 'call' && call.tries < endedTries(entry, call))
    return { type: 'fail', reason: 'superseded' };
  if (open?.id === call.id) {
    if (call.purpose !== 'call') return moveForStop(entry, open, call, nowMs);
    return mayContinue(open, call) ? moveForOwnCall(open, call, nowMs) : refuse(entry, call, 'stopped');
  }
  if (call.mayBeForgotten)
    return call.mayBeSubscription ? { type: 'start' } : { type: 'fail', reason: 'forgotten' };
  if (call.purpose === 'stop') return { type: 'withdraw' };
  if (open !== undefined && open.id === call.repeats && call.purpose === 'call') {
    if (!isFree(open, call, nowMs)) return { type: 'wait' };
    return mayContinue(open, call) ? { type: 'take-over', open } : refuse(entry, call, 'stopped');
  }
  // Losers of a race take turns, or all of them would run again for each change.
  const isNext = entry.next?.holder === call.holder || call.isNextInQueue;
  return call.isWriter && (!isNext || mustYield(entry, call.holder, nowMs))
    ? { type: 'queue' }
    : { type: 'start' };
}

export function endOf({ ended }: SessionEntry, call: Pick<Standing, 'id'>): EndedCall | undefined {
  return ended.findLast(({ id, outcome }) => id === call.id && outcome !== 'unchanged');
}

/** How many tries of this caller must not write any more, because a later one has had the open call, or has answered without a change. */
export function endedTries({ open, ended }: SessionEntry, { caller }: Pick<Standing, 'caller'>): number {
  const unchanged = ended.findLast(({ id, outcome }) => id === caller && outcome === 'unchanged');
  return Math.max(unchanged?.tries ?? 0, open?.caller === caller ? open.tries : 0);
}

/** Whether another holder has the right to the next change. */
export function mustYield({ open, next }: SessionEntry, holder: string, nowMs: number): boolean {
  return isLive(open, nowMs) || (isLive(next, nowMs) && next?.holder !== holder);
}

/** Whether a caller that waits may take the call: its holder is dead, or nobody else waits for it. */
function isFree(open: OpenCall, call: Standing, nowMs: number): boolean {
  const isLeftAlone = open.isUnattended === true && !open.isStopped && !call.isUnattended;
  return !isLive(open, nowMs) || (isLeftAlone && (open.isStream || call.mayInterrupt));
}

function moveForOwnCall(open: OpenCall, call: Standing, nowMs: number): Move {
  if (isFree(open, call, nowMs)) return { type: 'take-over', open };
  if (open.isStopped) return { type: 'wait' };
  // A caller that retries has lost the holder, which may be dead.
  const isOwn = open.caller === call.caller;
  if (isOwn && call.tries > open.tries) return { type: 'take-over', open };
  // An answer is stored, but items reach only the holder.
  if (!open.isStream) return { type: 'wait' };
  return !isOwn && call.mayAwaitStream ? { type: 'wait' } : { type: 'fail', reason: 'taken-over' };
}

/** A Stop does not wait for the lease. Its write keeps the holder from starting another step. */
function moveForStop(entry: SessionEntry, open: OpenCall, call: Standing, nowMs: number): Move {
  if (!open.isStream) return { type: 'fail', reason: 'not-stoppable' };
  // The first caller stays the reader until somebody else reads the stream. A resume becomes it by taking the stream over.
  const hasOtherReader = isLive(open, nowMs) && open.isUnattended !== true && !open.isStopped;
  const isReader = open.caller === call.caller || (call.id === call.caller && !hasOtherReader);
  if (!isReader) return refuse(entry, call, 'not-reader');
  // Two tries of a Stop would keep taking the cleanup from each other.
  const isSuperseded = open.caller !== call.caller || open.tries > call.tries;
  if (open.isStopped && isSuperseded && isLive(open, nowMs)) return { type: 'wait' };
  const isHalted = open.isStopped && open.untilMs === 0 && open.caller === call.caller;
  if (isHalted) return { type: 'fail', reason: 'stopped' };
  return needsDeparture(open.steps, open.isStream) ? { type: 'take-over', open } : { type: 'halt', open };
}

function refuse(entry: SessionEntry, call: Standing, reason: Refusal): Move {
  return endedTries(entry, call) < call.tries ? { type: 'supersede' } : { type: 'fail', reason };
}

function mayContinue(open: OpenCall, { knownStop, caller }: Standing): boolean {
  return !open.isStopped || (open.caller === knownStop && open.caller !== caller);
}
