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

const keyAdvice =
  'check that all servers have the same state keys, and that none was removed while sessions or tokens needed it';

const adviceOn: Readonly<Record<StateRefusal, string>> = {
  malformed:
    "it is not encrypted, so it comes from RSPLIB or from a server with cookies: 'plain'; set cookies: 'plain' at all servers to keep such states, or convert stored tokens with sealToken",
  'unknown-version': 'a newer release has sealed it, so upgrade this server',
  'unknown-key': `${keyAdvice}; a server with cookies: 'plain' has none`,
  forged: keyAdvice,
  expired: "it is older than 'maxAgeMs', so raise that, or save the state more often",
  stale:
    "this server has seen a later state of that session; if clients resume from tokens, set 'resumable' at all servers",
  late: 'it has arrived after messages of the session, but a client must send it first',
  'too-large': 'it is larger than any cookie that this server issues',
};

export function logRefusedCookie(host: Host, reason: StateRefusal, peer: MessageTransport): void {
  const text = `a client's state was not restored (${reason}); ${adviceOn[reason]}`;
  host.log('warn', 'state cookie refused', { text, peer, reason });
}
