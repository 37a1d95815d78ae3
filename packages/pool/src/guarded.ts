// Callbacks of the application run inside engines and timers, where an exception would end the process.
import { types } from 'node:util';
import { isLimitedLog } from '@rserpool/transport';
import { consoleLog } from './log.ts';
import type { Log } from './log.ts';
import { formatThrown } from './format-thrown.ts';

/** Logs what a callback throws, or rejects with. @param name as the application knows it */
export function guarded<Args extends unknown[], Result>(
  name: string,
  callback: (...args: Args) => Result,
  log: Log,
): (...args: Args) => Result | undefined {
  const report = (thrown: unknown): void =>
    log('error', 'callback threw', { text: formatThrown(thrown), callback: name });
  return (...args) => {
    try {
      const result = callback(...args);
      if (types.isPromise(result)) result.catch(report);
      return result;
    } catch (thrown) {
      report(thrown);
      return undefined;
    }
  };
}

export function guardedLog(log: Log): Log {
  return log === consoleLog || isLimitedLog(log) ? log : guarded('log', log, consoleLog);
}
