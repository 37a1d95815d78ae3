import type { Host, LogLevel } from '@rserpool/pool-engine';
import { setTimeout } from '@rserpool/runtime';
import { maxLogEntriesPerSecond } from './limits.ts';

/** Receives events that no handler gets: refused connections, and the reasons why associations went down. */
export type TransportLog = Host['log'];

const limitedLogs = new WeakSet<TransportLog>();

/** Whether {@link limitedLog} has made it, for one of our components or commands. */
export function isLimitedLog(log: TransportLog): boolean {
  return limitedLogs.has(log);
}

/** Counts the entries of one level in a second. */
interface Second {
  logged: number;
  /** Number of dropped entries by event. */
  readonly dropped: Map<string, number>;
}

/**
 * Limits a log to maxLogEntriesPerSecond for each level. The first entry of each event is always logged, so that a flood of one event hides no
 * other. Dropped entries are counted and reported. Debug entries are not limited, because a user has asked for them. If the log is already
 * limited, returns it unchanged.
 */
export function limitedLog(log: TransportLog | undefined): TransportLog {
  if (log === undefined) return () => undefined;
  if (limitedLogs.has(log)) return log;
  const seconds = new Map<LogLevel, Second>();
  const begin = (level: LogLevel): Second => {
    const second = { logged: 0, dropped: new Map<string, number>() };
    seconds.set(level, second);
    setTimeout(() => {
      seconds.delete(level);
      const events = [...second.dropped].filter(([, count]) => count > 0);
      if (events.length > 0) log(level, 'log entries dropped', Object.fromEntries(events));
    }, 1_000).unref();
    return second;
  };
  const limited: TransportLog = (level, event, fields) => {
    if (level === 'debug') {
      log(level, event, fields);
      return;
    }
    const second = seconds.get(level) ?? begin(level);
    const dropped = second.dropped.get(event);
    const isLogged = second.logged < maxLogEntriesPerSecond || dropped === undefined;
    second.dropped.set(event, (dropped ?? 0) + (isLogged ? 0 : 1));
    if (!isLogged) return;
    second.logged += 1;
    log(level, event, fields);
  };
  limitedLogs.add(limited);
  return limited;
}
