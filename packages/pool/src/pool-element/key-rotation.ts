// When the sealing key changes, sessions with commits get their cookies sealed again. Otherwise an idle one would still have the old key
// when that is removed.
import type { CookieSeal, ServedSessionOptions } from '@rserpool/pool-engine';
import { resealedCookie } from '@rserpool/pool-engine/internal';
import { clearInterval, onAbort, setInterval } from '@rserpool/runtime';
import { poolHandleText } from '@rserpool/wire';
import { formatThrown } from '../format-thrown.ts';
import type { Security } from '../security/security.ts';
import { spread } from '../waiting.ts';
import type { ServedSession } from './served-session.ts';

/** The time between two calls of a `cookies` function, and the time over which the work for all sessions is spread. */
const intervalMs = 1_000;

type Sessions = ReadonlySet<ServedSession>;

/** For the state keys of a credential, whose files announce their changes. */
export function followCredentialKeys(security: Security, seal: CookieSeal, sessions: Sessions): void {
  let previous = seal.current?.();
  security.on('change', () => {
    const current = seal.current?.();
    if (current !== previous) resealAll(sessions, previous);
    previous = current;
  });
}

/**
 * For a function in the option `cookies`. It announces no change, and may return a new object each time. So while there are sessions, this
 * seals a cookie of its own in each interval, and checks whether the previous one has the same key.
 */
export function pollCookieKeys(
  { host, seal, poolHandle }: ServedSessionOptions,
  sessions: Sessions,
  signal: AbortSignal,
): void {
  let sample: Uint8Array | undefined;
  let previous: CookieSeal | undefined;
  let isFailing = false;
  const look = (): void => {
    if (sessions.size === 0) return;
    try {
      const current = seal.current?.() ?? seal;
      const isSameKey =
        sample !== undefined &&
        current.open(sample, poolHandle).ok &&
        resealedCookie(sample, current, poolHandle) === undefined;
      sample = current.seal(new Uint8Array(0), poolHandle, { sessionId: 0n, sequence: 1 });
      isFailing = false;
      if (!isSameKey) resealAll(sessions, previous);
      previous = current;
    } catch (thrown) {
      if (!isFailing)
        host.log('error', 'cookies threw', { text: formatThrown(thrown), pool: poolHandleText(poolHandle) });
      isFailing = true;
      sample = undefined; // it may also have failed for some sessions, so all are checked when it works again
    }
  };
  const timer = setInterval(look, intervalMs).unref();
  onAbort(signal, () => clearInterval(timer));
}

function resealAll(sessions: Sessions, previous: CookieSeal | undefined): void {
  void spread(sessions, intervalMs, (session) => session.reseal(previous));
}
