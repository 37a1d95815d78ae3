import type { CookieOrigin, DownReason, Message, StateRefusal } from '@rserpool/pool-engine';
import type { SendOptions } from '../messages/application-message.ts';
import type { SavedState } from '../messages/state-parts.ts';
import type { StateBytes } from '../messages/state-text.ts';

/** How a session has ended at its server. */
export type ServedSessionEndReason =
  /** The client has closed the session gracefully, so all of its messages to this server have arrived. */
  | 'closed'
  /** The server has closed, rejected, failed or completed the session. After the first two, the client may continue at another server. */
  | 'closed-by-server'
  /** One side has aborted the session. */
  | 'aborted'
  /** The connection has failed. */
  | 'lost';

/** The result of {@link ServedSession.close}. */
export interface ServedSessionClosed {
  /** How the session has ended. */
  readonly reason: ServedSessionEndReason;
  /** Messages that the client has not acknowledged, oldest first. */
  readonly undelivered: readonly Message[];
}

/**
 * The events of a server's session. A late listener still gets all events but 'end'. If a listener throws
 * or rejects, the session is aborted, and the element emits 'serve-error'.
 */
export interface ServedSessionEvents {
  /** The session comes from another element, which saved this state. Emitted before any message, but an async listener is not awaited; see also `state` and `stateParts`. */
  state: [state: StateBytes, origin: CookieOrigin | undefined];
  /** Without commits: the client's state cannot be trusted, so the session has been rejected. With commits, `serve` is not called then. */
  'state-refused': [reason: StateRefusal];
  /** The element is shutting down: call `close()` to move the session to another server now. Otherwise the drain does that later. */
  drain: [];
  /** The session is over at this element, and the loop has read its messages. The argument lists those that the user did not receive. */
  end: [reason: DownReason, undelivered: readonly Message[]];
}

/** Options of {@link ServedSession.send}. */
export interface ServedSendOptions extends SendOptions {
  /**
   * With `commits`: a checkpoint that travels with the message. The client gets both or neither, so it reads each result of a job once.
   * The rules of {@link ServedSession.saveState} apply. Default: none, so a failover can repeat or lose the message.
   */
  readonly state?: SavedState | undefined;
}

/** Options of {@link ServedSession.commit}. */
export interface CommitOptions {
  /**
   * The session's state, as a string or bytes, up to 65,464 bytes. It must include the messages that are committed so far, with this call, and no later ones.
   * It can have three parts, as in {@link ServedSession.saveState}. Default: the client keeps the previous state.
   */
  readonly state?: SavedState | undefined;
  /** Answers the last of the messages. It resolves the client's `request`, or else reaches its `for await` loop. Default: no reply. */
  readonly reply?: Uint8Array | string | undefined;
}

/** Options of {@link ServedSession.batches}. */
export interface BatchOptions {
  /** A batch has at most this many messages. It also ends when it has reached 4 MiB, with 320 bytes extra for each message. Default: 100. */
  readonly maxMessages?: number | undefined;
  /**
   * How long a batch waits for more messages after the loop has taken its first one, from 0 to 10,000. A request can wait this long too.
   * Keep the clients' `commitTimeoutMs` and `silenceTimeoutMs` above this time plus the work on a batch. Default: 100.
   */
  readonly maxWaitMs?: number | undefined;
}
