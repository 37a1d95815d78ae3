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
  /** The open call whose method and input it has. */
  readonly repeats: string | undefined;
}

export type Move =
  /** Run the method on the stored state. */
  | { readonly type: 'start' }
  /** Take the lease of the open call, and continue its journal. */
  | { readonly type: 'take-over'; readonly open: OpenCall }
  | { readonly type: 'wait' }
  /** Note a Stop for which no server has anything to do. */
  | { readonly type: 'halt'; readonly open: OpenCall }
  /** Keep a call that was stopped before its first write from making one. */
  | { readonly type: 'withdraw' }
  /** Keep its earlier tries from continuing a stopped call, before it refuses to do that itself. */
  | { readonly type: 'supersede' }
  | { readonly type: 'conclude'; readonly ended: EndedCall }
  | { readonly type: 'fail'; readonly reason: Refusal };

export type Refusal = 'forgotten' | 'stopped' | 'taken-over' | 'superseded';

export function nextMove(entry: SessionEntry, call: Standing, nowMs: number): Move {
  const { open } = entry;
  const ended = endOf(entry, call);
  if (ended !== undefined) return { type: 'conclude', ended };
  if (call.purpose === 'call' && call.tries < endedTries(entry, call))
    return { type: 'fail', reason: 'superseded' };
  if (open?.id === call.id) {
    if (call.purpose !== 'call') return moveForStop(open, call, nowMs);
    return mayContinue(open, call) ? moveForOwnCall(open, call, nowMs) : refuseStopped(entry, call);
  }
  if (call.mayBeForgotten)
    return call.mayBeSubscription ? { type: 'start' } : { type: 'fail', reason: 'forgotten' };
  if (call.purpose === 'stop') return { type: 'withdraw' };
  if (open !== undefined && open.id === call.repeats && isFree(open, call, nowMs) && call.purpose === 'call')
    return mayContinue(open, call) ? { type: 'take-over', open } : refuseStopped(entry, call);
  // Losers of a race take turns, or all of them would run again for each change.
  const hasTurn = entry.next?.holder === call.holder && !isLive(open, nowMs);
  return call.isWriter && !hasTurn ? { type: 'wait' } : { type: 'start' };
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
  return !isLive(open, nowMs) || (open.isUnattended === true && !open.isStopped && !call.isUnattended);
}

function moveForOwnCall(open: OpenCall, call: Standing, nowMs: number): Move {
  if (!isLive(open, nowMs) || (open.isStream && isFree(open, call, nowMs)))
    return { type: 'take-over', open };
  if (open.isStopped) return { type: 'wait' };
  // A caller that retries has lost the holder, which may be dead.
  const isOwn = open.caller === call.caller;
  if (isOwn && call.tries > open.tries) return { type: 'take-over', open };
  // An answer is stored, but items reach only the holder.
  if (!open.isStream) return { type: 'wait' };
  return !isOwn && call.mayAwaitStream ? { type: 'wait' } : { type: 'fail', reason: 'taken-over' };
}

/** A Stop does not wait for the lease. Its write keeps the holder from starting another step. */
function moveForStop(open: OpenCall, call: Standing, nowMs: number): Move {
  // Two tries of a Stop would keep taking the cleanup from each other.
  const isSuperseded = open.caller !== call.caller || open.tries > call.tries;
  if (open.isStopped && isSuperseded && isLive(open, nowMs)) return { type: 'wait' };
  const isHalted = open.isStopped && open.untilMs === 0 && open.caller === call.caller;
  if (isHalted) return { type: 'fail', reason: 'stopped' };
  return needsDeparture(open.steps, open.isStream) ? { type: 'take-over', open } : { type: 'halt', open };
}

function refuseStopped(entry: SessionEntry, call: Standing): Move {
  return endedTries(entry, call) < call.tries ? { type: 'supersede' } : { type: 'fail', reason: 'stopped' };
}

function mayContinue(open: OpenCall, { knownStop, caller }: Standing): boolean {
  return !open.isStopped || (open.caller === knownStop && open.caller !== caller);
}
