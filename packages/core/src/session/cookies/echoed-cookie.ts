import type { MessageTransport } from '@rserpool/wire';
import type { Host } from '../../port/host.ts';
import type { OpenedCookie } from './cookie-seal.ts';
import type { StateRefusal } from '../served-session-handler.ts';
import type { ServedSessionSettings } from '../served-session-options.ts';

/** Verifies the cookie that a user has brought from its last element. @throws what the seal throws */
export function openEchoedCookie(
  cookie: Uint8Array,
  { seal, poolHandle, history, maxCookieBytes }: ServedSessionSettings,
): Extract<OpenedCookie, { ok: true }> | StateRefusal {
  if (cookie.length > maxCookieBytes) return 'too-large';
  const opened = seal.open(cookie, poolHandle);
  if (!opened.ok) return opened.reason;
  if (opened.origin !== undefined && history?.accept(opened.origin) === false) return 'stale';
  return opened;
}

export function logRefusedCookie(host: Host, reason: StateRefusal, peer: MessageTransport): void {
  const text = `a client's state was not restored (${reason}); check that all servers have the same state keys, and that 'maxAgeMs' is long enough`;
  host.log('warn', 'state cookie refused', { text, peer, reason });
}
