import type { Host, Resolution, Timer } from '@rserpool/pool-engine';
import { onAbort } from '@rserpool/runtime';
import { deferred, waitFor } from '../waiting.ts';
import type { Wait } from '../waiting.ts';

/** Starts a resolution. @param onAskingOthers gets the home registrar's answer, if that has no server that works */
type Start = (
  onResult: (resolution: Resolution) => void,
  onAskingOthers: (answer: Resolution) => void,
) => Timer;

/**
 * Waits for a resolution. Once the home registrar has answered, a timeout or an abort only ends the wait for the other registrars, and
 * that answer is the result.
 * @throws RSerPoolError as {@link waitFor}
 */
export async function awaitResolution(host: Host, start: Start, wait: Wait): Promise<Resolution> {
  const endMs = host.nowMs() + wait.timeoutMs;
  const first = deferred<{ readonly resolution: Resolution; readonly isFinal: boolean }>();
  const final = deferred<Resolution>();
  const pending = start(
    (resolution) => {
      first.resolve({ resolution, isFinal: true });
      final.resolve(resolution);
    },
    (resolution) => first.resolve({ resolution, isFinal: false }),
  );
  try {
    const { resolution, isFinal } = await waitFor(host, first.promise, wait);
    if (isFinal) return resolution;
    const giveUp = (): void => final.resolve(resolution);
    const timer = host.setTimer(endMs - host.nowMs(), giveUp);
    const unsubscribe = onAbort(wait.signal, giveUp);
    return await final.promise.finally(() => {
      timer.cancel();
      unsubscribe();
    });
  } finally {
    pending.cancel();
  }
}
