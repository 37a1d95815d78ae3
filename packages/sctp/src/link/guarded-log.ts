import { inspect, types } from 'node:util';
import { beginsEpisode, emitWarning } from '@rserpool/runtime';
import type { SctpHost } from '../port/sctp-host.ts';

/** The application's log runs inside engines and timers, where an exception would end the process. It becomes a process warning. */
export function guardedLog(log: (...entry: Parameters<SctpHost['log']>) => unknown): SctpHost['log'] {
  const report = (thrown: unknown): void => {
    if (beginsEpisode(log, 'log threw'))
      emitWarning("the option 'log' threw an exception", { type: 'SctpWarning', detail: inspect(thrown) });
  };
  return (...entry) => {
    try {
      const result = log(...entry);
      if (types.isPromise(result)) result.catch(report);
    } catch (thrown) {
      report(thrown);
    }
  };
}
