import type { PoolElementParameter, PoolHandle, Profile } from '@rserpool/wire';
import type { Host } from '../port/host.ts';
import type { CookieHistory } from './cookies/cookie-history.ts';
import { maxCookieBytes } from './cookies/cookie-seal.ts';
import type { CookieSeal } from './cookies/cookie-seal.ts';
import type { SteadyClock } from './losses/steady-clock.ts';

export interface ServedSessionOptions {
  readonly host: Host;
  readonly poolHandle: PoolHandle;
  /** Lets a user of another pool reach this element if a business card has recommended it. Default: 0, for none. */
  readonly elementId?: number;
  readonly seal: CookieSeal;
  /** Message format for users whose own is not known yet. Default 'rfc'. */
  readonly profile?: Profile;
  /** Shared by all sessions of the element; refuses cookies that are older than the last one. Default: none. */
  readonly history?: CookieHistory;
  /** With commits: tells users that they can resume from any earlier cookie, so do not set `history` too. Default: false. */
  readonly resumable?: boolean;
  /** Tells users that the handler has `onTerms`, and so may refuse requests. Default: false. */
  readonly readsTerms?: boolean;
  /** Lets users find out that the element has survived a broken connection. Default: none, so they count it as lost. */
  readonly steadyClock?: Pick<SteadyClock, 'steadyMs'> | undefined;
  /**
   * Elements for a failover, best first, sent when the session starts (RFC 5352 section 3.9). Default: no business
   * card. RSPLIB ignores it.
   */
  readonly businessCard?: readonly PoolElementParameter[];
  /** Size of a state cookie. A larger one from a user is refused, and `saveState` throws for a larger state. */
  readonly maxCookieBytes?: number;
  /** Control messages of a user in a second; a user that sends more is aborted. One cookie echo per session is normal. */
  readonly maxControlMessagesPerSecond?: number;
  /** A graceful close becomes an abort if the peer makes no progress for this long. */
  readonly closeTimeoutMs?: number;
  /**
   * A user that has sent neither a message nor a cookie for this time after it connected is closed gracefully. Off by default, because
   * some services only send.
   */
  readonly idleTimeoutMs?: number;
}

export const servedSessionDefaults = {
  elementId: 0,
  profile: 'rfc',
  maxCookieBytes,
  maxControlMessagesPerSecond: 100,
  closeTimeoutMs: 5_000,
  idleTimeoutMs: Infinity,
} as const;

/** The options with their defaults. */
export type ServedSessionSettings = ServedSessionOptions &
  Required<Pick<ServedSessionOptions, keyof typeof servedSessionDefaults>>;
