import type { FailoverCompleted, SessionEngineOptions } from '@rserpool/pool-engine';

export interface CallClientOptions extends Pick<
  SessionEngineOptions,
  'host' | 'poolHandle' | 'selector' | 'connectElement' | 'profile' | 'connectTimeoutMs'
> {
  /** A server that has calls to answer and sends nothing for this time is replaced. */
  readonly silenceTimeoutMs: number;
  /** For calls that have none of their own. */
  readonly maxDeliveryAttempts?: number | undefined;
  /** Each cookie has the whole state and the name of its history, and so can serve as a token. Default: only changes travel. */
  readonly wantsWholeCookies?: boolean;
  /** Servers reject the calls of a session if they serve an object. Default: all sessions then share that object. */
  readonly needsState?: boolean;
  /** A session, or a call without one, continues at another server. */
  readonly onFailover?: ((event: FailoverCompleted) => void) | undefined;
}
