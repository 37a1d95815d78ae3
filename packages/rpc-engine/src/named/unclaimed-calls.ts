// Calls without a key that have succeeded without their caller, who may therefore repeat them. A repeat and a new call with the same input
// look alike, so both are refused, and neither pays twice or gets an old result.
import type { SessionEntry, UnclaimedCall } from './session-entry.ts';

/** Such a call is remembered for a day, or for a minute after the first refusal, which covers a retry loop. */
const unclaimedMs = { unasked: 86_400_000, afterRefusal: 60_000 };
export const maxUnclaimedCalls = 64;

export function unclaimedLike(
  { unclaimed = [] }: SessionEntry,
  fingerprints: readonly string[],
  nowMs: number,
): UnclaimedCall[] {
  return unclaimed.filter((call) => fingerprints.includes(call.fingerprint) && call.untilMs > nowMs);
}

export function withUnclaimed(
  entry: SessionEntry,
  id: string,
  fingerprint: string,
  nowMs: number,
): SessionEntry {
  const others = (entry.unclaimed ?? []).filter(({ untilMs }) => untilMs > nowMs);
  const call = { id, fingerprint, untilMs: nowMs + unclaimedMs.unasked };
  return { ...entry, unclaimed: [...others, call].slice(-maxUnclaimedCalls) };
}

/** @returns undefined unless this is the first refusal */
export function withRefusal(entry: SessionEntry, id: string, nowMs: number): SessionEntry | undefined {
  const untilMs = nowMs + unclaimedMs.afterRefusal;
  const isDue = (call: UnclaimedCall): boolean => call.id === id && call.untilMs > untilMs;
  if (entry.unclaimed?.some(isDue) !== true) return undefined;
  return { ...entry, unclaimed: entry.unclaimed.map((call) => (isDue(call) ? { ...call, untilMs } : call)) };
}

/** Its caller has come back for the answer. @returns undefined if the call was not unclaimed */
export function withClaimed(entry: SessionEntry, id: string): SessionEntry | undefined {
  const others = entry.unclaimed?.filter((call) => call.id !== id);
  return others?.length === entry.unclaimed?.length ? undefined : { ...entry, unclaimed: others };
}
