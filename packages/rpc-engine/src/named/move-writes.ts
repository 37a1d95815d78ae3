// What a call writes to the entry between its runs.
import type { Move } from './next-move.ts';
import type { Writer } from './run-writes.ts';
import { leaseMs, withEnded, withOpenDropped, withTriesEnded } from './session-entry.ts';
import type { SessionEntry } from './session-entry.ts';

export function entryAfter(move: Move, entry: SessionEntry, call: Writer): SessionEntry {
  const { id, caller, tries, holder, isStopped, nowMs } = call;
  if (move.type === 'supersede') return withTriesEnded(entry, call, nowMs);
  if (move.type !== 'take-over' && move.type !== 'halt')
    return withEnded(entry, { id, holder, atMs: nowMs, outcome: 'withdrawn' });
  const untilMs = move.type === 'halt' ? 0 : nowMs + leaseMs;
  const steps = move.type === 'take-over' && isStopped ? 'uninterrupted' : move.open.steps;
  const isUnattended = call.isUnattended || undefined;
  const open = { ...move.open, id, caller, tries, holder, untilMs, isStopped, isUnattended, steps } as const;
  return { ...(move.open.id === id ? entry : withOpenDropped(entry, holder, nowMs)), open };
}
