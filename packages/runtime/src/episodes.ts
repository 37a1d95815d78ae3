import { performance } from './real-time.ts';

/** A failure that has not occurred for this long is over. */
const quietMs = 10_000;

const lastSeenAtMs = new WeakMap<object, Map<string, number>>();

/**
 * Notes an occurrence of a failure, so that one which lasts is logged once, and not for each packet or connection.
 * @param log the function that would log it; all its users share the episodes
 * @param kind one of a few fixed texts, such as an event and an error code
 * @returns whether the occurrence begins an episode
 */
export function beginsEpisode(log: object, kind: string): boolean {
  const kinds = lastSeenAtMs.get(log) ?? new Map<string, number>();
  lastSeenAtMs.set(log, kinds);
  const nowMs = performance.now();
  const isNew = nowMs - (kinds.get(kind) ?? -Infinity) >= quietMs;
  kinds.set(kind, nowMs);
  return isNew;
}
