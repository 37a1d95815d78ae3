import type { ErrorCause } from '../causes/error-cause.ts';
import type { OutgoingMessage, ReceivedMessage } from './message.ts';
import type { PathChange, PathStatus } from './association-status.ts';

/** Why an association is down. */
export type DownReason =
  /** Either side shut it down gracefully. */
  | 'closed'
  /** It could not be set up: no answer, or refused. */
  | 'unreachable'
  /** It was up and the peer no longer answers on any path. */
  | 'lost'
  /** Either side aborted it. */
  | 'aborted'
  /** The peer has lost its state and set up a new association (RFC 9260 section 5.2.4.1), which the endpoint accepts as any other. */
  | 'restarted';

/** A call of a function that the application has given to an extension. */
export interface ExtensionCallback {
  readonly name: string;
  readonly call: () => unknown;
  /** Only for a callback that belongs between the peer's messages. */
  readonly order?: {
    /** Earlier messages that `onMessage` has not got yet, because the association is paused. */
    readonly heldMessages: number;
    /** Whether the application has set the function by now. */
    readonly hasListener: () => boolean;
  };
}

/** Notifications of an association to its owner (RFC 9260 section 11.2). They never come during a call of the association's methods. */
export interface AssociationHandler {
  /** The association is up. Not called for accepted ones, which are up from the start. */
  onUp?(): void;
  /**
   * The peer's machine has refused the INIT, so the association will probably be 'unreachable'. The peer may be just starting, so the
   * handshake goes on for another 300 ms. Meanwhile the application can try another peer.
   */
  onConnectRefused?(): void;
  onMessage(message: ReceivedMessage): void;
  /** There is room again after `send` returned false. */
  onWritable?(): void;
  /** A packet has brought data that cannot be delivered yet ('in'), or has acknowledged data ('out'). */
  onProgress?(direction: 'in' | 'out'): void;
  /** Whether the application waits for nothing from the peer. A process with many peers then finds out later that this one was killed. */
  isIdle?(): boolean;
  /** The association is over, and `onDown` waits until the application has resumed and read the remaining messages. */
  onOver?(): void;
  /** A path of the peer has become active or inactive, or was confirmed; or, with an extension for that, its addresses have changed. */
  onPathChange?(path: PathStatus, change: PathChange): void;
  /** The peer reports errors (ERROR chunk). */
  onPeerError?(causes: readonly ErrorCause[]): void;
  /** The peer shuts down and accepts no new messages. Everything that it sent has been delivered. */
  onPeerShutdown?(): void;
  /** Lets the owner decide when and how the callbacks of extensions run. Without it, they run at once. */
  onExtensionCallback?(callback: ExtensionCallback): void;
  /**
   * Always the last call.
   * @param undelivered messages that were sent but not fully acknowledged, oldest first
   * @param causes from the peer's ABORT
   */
  onDown(reason: DownReason, undelivered: readonly OutgoingMessage[], causes: readonly ErrorCause[]): void;
}
