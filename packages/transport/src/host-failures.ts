// Failures of the host that Node reports nowhere, or only for each packet.
import { closeSync, openSync } from 'node:fs';
import { devNull } from 'node:os';
import { beginsEpisode, sleep } from '@rserpool/runtime';
import type { TransportLog } from './transport-log.ts';

const checkIntervalMs = 1_000;

/** Logs a failed send, once for each episode of its error code. */
export function logSendError(
  log: TransportLog,
  event: string,
  error: NodeJS.ErrnoException,
  fields?: Readonly<Record<string, unknown>>,
): void {
  if (beginsEpisode(log, `${event} ${error.code ?? ''}`))
    log('warn', event, { text: error.message, ...fields });
}

/**
 * Logs once for each episode that the process has no free file descriptor. A listener cannot tell: libuv then accepts each connection
 * with a spare descriptor and closes it, without an event.
 * @returns stops it
 */
export function watchDescriptors(log: TransportLog): () => void {
  if ('deno' in process.versions) return () => undefined; // the check would ask for a permission
  const check = (): void => {
    try {
      closeSync(openSync(devNull, 'r'));
    } catch (thrown) {
      const { code } = thrown as NodeJS.ErrnoException;
      if ((code !== 'EMFILE' && code !== 'ENFILE') || !beginsEpisode(log, code)) return;
      const text = `${code}: connections cannot be accepted or opened; raise the limit of open files (ulimit -n, or LimitNOFILE of systemd)`;
      log('error', 'out of file descriptors', { text });
    }
  };
  const stopping = new AbortController();
  const checkLater = (): void => {
    sleep(checkIntervalMs, undefined, { ref: false, signal: stopping.signal }).then(
      () => {
        checkLater();
        check();
      },
      () => undefined, // it was stopped
    );
  };
  checkLater();
  return () => stopping.abort();
}
