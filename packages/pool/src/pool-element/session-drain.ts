import type { Host, Timer } from '@rserpool/pool-engine';
import { nextTurn } from '@rserpool/runtime';
import type { ServedSession } from './served-session.ts';
import { deferred, spread, waitAtMost } from '../waiting.ts';

/** Default time for sessions to leave a server. */
export const defaultDrainTimeoutMs = 10_000;

/** The part of a drain's time in which work may finish. The rest is for closing and deregistering. */
export const workShare = 0.8;

/** After this part of the time, sessions return their unread messages to their clients, which ends their loops. */
const readingShare = 0.9;

/** After this part, a message that is still in progress is cut off, so that the rest suffices to tell the client. */
const finishingShare = 0.95;

/** Ends sessions that are closing within a time. */
export function limitClosing(host: Host, sessions: Iterable<ServedSession>, timeoutMs: number): Timer[] {
  return [
    host.setTimer(readingShare * timeoutMs, () => {
      for (const session of sessions) session.returnQueue();
    }),
    host.setTimer(finishingShare * timeoutMs, () => {
      for (const session of sessions) session.finishClose();
    }),
    host.setTimer(timeoutMs, () => {
      for (const session of sessions) session.abort();
    }),
  ];
}

/**
 * Sends the users of sessions to other servers: emits 'drain' on the sessions within a quarter of the time, closes the remaining ones
 * after four fifths of it, and aborts them at its end. Resolves when all have ended.
 * @param signal leaves the remaining sessions alone, and resolves
 */
export function drainSessions(
  host: Host,
  open: Iterable<ServedSession>,
  timeoutMs: number,
  signal?: AbortSignal,
): Promise<void> {
  const sessions = [...open];
  const ended = endSessions(host, sessions, timeoutMs, signal);
  announceDrain(sessions, timeoutMs, signal);
  return ended;
}

/** The events of {@link drainSessions}. */
export function announceDrain(
  sessions: readonly ServedSession[],
  timeoutMs: number,
  signal?: AbortSignal,
): void {
  void spread(sessions, timeoutMs / 4, (session) => signal?.aborted === true || session.emitDrain(signal));
}

/** The time limits of {@link drainSessions}. */
export async function endSessions(
  host: Host,
  sessions: readonly ServedSession[],
  timeoutMs: number,
  signal?: AbortSignal,
): Promise<void> {
  const timers = [
    host.setTimer(workShare * timeoutMs, () => {
      for (const session of sessions) void session.close();
    }),
    ...limitClosing(host, sessions, timeoutMs),
  ];
  const calledOff = deferred();
  signal?.addEventListener('abort', () => calledOff.resolve(), { once: true });
  const ended = Promise.all(sessions.map((session) => session.ended));
  await Promise.race([ended, calledOff.promise]);
  for (const timer of timers) timer.cancel();
  if (signal?.aborted === true) return;
  for (const session of sessions) session.reportBacklog();
}

/** Waits for promises that leave their set when they settle. The end of one may add another, such as a handler's cleanup. */
export async function waitUntilEmpty(work: ReadonlySet<Promise<unknown>>, timeoutMs: number): Promise<void> {
  const emptied = async (): Promise<void> => {
    while (work.size > 0) {
      await Promise.allSettled(work);
      await nextTurn();
    }
  };
  await waitAtMost(emptied(), Math.max(0, timeoutMs));
}
