import { setTimeout as sleep } from 'node:timers/promises';

/** Only ends what hangs. Testkit's `until` gives up sooner than the slowest alerts fire. */
const limitMs = 5 * 60_000;
const pauseMs = 500;

/** Repeats a check until it finds nothing missing. @param whatIsMissing returns a description, or nothing when the wait is over */
export async function waitFor(
  whatIsMissing: () => Promise<string | undefined> | string | undefined,
): Promise<void> {
  const endMs = performance.now() + limitMs;
  for (let missing = await whatIsMissing(); missing !== undefined; missing = await whatIsMissing()) {
    if (performance.now() > endMs) throw new Error(`waited in vain for ${missing}`);
    await sleep(pauseMs);
  }
}
