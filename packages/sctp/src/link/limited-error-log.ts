import { beginsEpisode, performance } from '@rserpool/runtime';
import type { SctpHost } from '../port/sctp-host.ts';
import { guardedLog } from './guarded-log.ts';

const intervalMs = 1_000;

/**
 * Logs socket errors at debug level, each kind at most once per second with the number of its occurrences since. Most concern one peer
 * or path, and SCTP reports those itself. Only the socket knows that this machine's firewall rejects packets, so that is a warning.
 */
export function limitedErrorLog(given: SctpHost['log'] | undefined): (error: Error) => void {
  if (given === undefined) return () => undefined;
  const log = guardedLog(given);
  const kinds = new Map<string, { loggedAtMs: number; count: number }>();
  return (error) => {
    const code = 'code' in error ? String(error.code) : error.name;
    if (code === 'EPERM' && beginsEpisode(given, code))
      log('warn', 'packets not sent', { text: `${error.message}; check the firewall of this machine` });
    const nowMs = performance.now();
    const kind = kinds.get(code) ?? { loggedAtMs: -Infinity, count: 0 };
    kinds.set(code, kind);
    kind.count += 1;
    if (nowMs - kind.loggedAtMs < intervalMs) return;
    log('debug', 'packets lost in the socket', { code, text: error.message, count: kind.count });
    kind.loggedAtMs = nowMs;
    kind.count = 0;
  };
}
