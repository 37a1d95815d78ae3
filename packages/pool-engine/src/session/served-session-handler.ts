import type { SessionTerms } from '@rserpool/wire';
import type { Message } from '../port/association.ts';
import type { DownReason } from '../port/channel.ts';
import type { CookieOrigin, CookieRefusal, StateParts } from './cookies/cookie-seal.ts';

/** Why a user's state was not restored. */
export type StateRefusal =
  | CookieRefusal
  /** Larger than `maxCookieBytes`. */
  | 'too-large'
  /** It arrived after application messages. */
  | 'late'
  /** The session has already echoed a later cookie to this element. */
  | 'stale';

/** Callbacks of a served session. They are never called inside a call of the session's own methods. */
export interface ServedSessionHandler {
  /**
   * The session began at another element and continues here from this state. Called at most once, before any message.
   * @param origin undefined if the cookie does not contain it
   * @param change the last one that `sendChange` has sent since that state
   * @param parts if `sendParts` has sent the state, which is then the private part
   */
  onState(state: Uint8Array, origin: CookieOrigin | undefined, change?: Uint8Array, parts?: StateParts): void;
  /** The session began at another element, but its state cannot be trusted. The session is already rejected, so no message follows. */
  onStateRefused?(reason: StateRefusal): void;
  /** The seal has thrown while it opened a cookie, and the session was aborted. Default: the exception propagates. */
  onSealFailed?(thrown: unknown): void;
  /** An application message; ASAP's messages are handled internally. */
  onMessage(message: Message): void;
  /** The terms of the following messages on stream 0. */
  onTerms?(terms: SessionTerms): void;
  /** How many of the last messages the application has not taken yet. Default: 0. */
  unreadCount?(): number;
  /** The user resends or reports the unread messages, so the application must not read them. This can come inside a call of the session. */
  onUnreadReturned?(): void;
  /** Whether the element is shutting down while the application still works on a message. Default: false. */
  isCutOff?(): boolean;
  /** A state came too late for the user, which will not resend the messages before it. This can come inside a call of the session. */
  onStateDropped?(): void;
  /** A message counts as processed because of its checkpoints, although its last state was dropped. This can come inside a call too. */
  onJobInterrupted?(): void;
  /** There is room again after `send` returned false. */
  onWritable(): void;
  /** An application message has arrived after `close` or `reject`, and was dropped. */
  onMessageDropped?(): void;
  /** The connection has ended, but `onDown` waits behind messages until the application resumes. */
  onEndPending?(): void;
  /** The session is over for the application. After `beginClose`, the connection stays until `finishClose`. */
  onDown(reason: DownReason, undelivered: readonly Message[]): void;
  /** The connection has ended. This is the last callback. */
  onDisconnected?(): void;
}
