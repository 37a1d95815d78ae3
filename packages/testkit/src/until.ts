import { setTimeout as sleep } from 'node:timers/promises';

/** Only ends what hangs. It is below the tests' own limit, so that a failure shows the check's last error. */
const limitSeconds = 100;
const maxPauseMs = 100;

/**
 * Waits for what real sockets, timers and processes bring about: repeats the check until it neither throws nor returns false.
 * A caller cannot choose the limit, since a shorter one would assert a duration.
 *
 *     await until(() => registrar.state.ready);
 *     await until(() => expect(listed()).toEqual([1, 2]));
 */
export async function until(
  check: (() => boolean | Promise<boolean>) | (() => void | Promise<void>),
): Promise<void> {
  const failure = new Error(`waited ${limitSeconds} s in vain for ${String(check)}`); // made here, for the caller's stack
  const endSeconds = process.uptime() + limitSeconds; // tests replace the other clocks
  for (let pauseMs = 1; process.uptime() < endSeconds; pauseMs = Math.min(1.3 * pauseMs, maxPauseMs)) {
    try {
      if ((await check()) !== false) return;
      delete failure.cause;
    } catch (error) {
      failure.cause = error;
    }
    await sleep(pauseMs);
  }
  throw failure;
}
