import { EventEmitter } from 'node:events';
import { inspect } from 'node:util';
import {
  clearTimeout,
  emitWarning,
  EventDispatcher,
  Inbox,
  LateSends,
  maxTimerMs,
  setTimeout,
} from '@rserpool/runtime';
import type {
  AssociationHandler,
  DownReason,
  ExtensionCallback,
} from '../association/association-handler.ts';
import type { AssociationStatus, PathChange, PathStatus } from '../association/association-status.ts';
import { copyMessage } from '../association/copy-message.ts';
import type { AttachedExtension, UsableExtension } from '../association/extension.ts';
import type { OutgoingMessage } from '../association/message.ts';
import type { SctpAssociation } from '../association/sctp-association.ts';
import type { ErrorCause } from '../causes/error-cause.ts';
import type { ProtocolParameters } from '../port/protocol-parameters.ts';
import type { SctpHost } from '../port/sctp-host.ts';
import { SctpError } from '../sctp-error.ts';
import { SocketMessage } from './socket-message.ts';
import type { SendOptions } from './socket-message.ts';

/** How an association ended. */
export interface AssociationEnd {
  /** Only 'closed' is a graceful end. */
  readonly reason: DownReason;
  /** Messages that were sent but not fully acknowledged, oldest first. The peer may have received the first of them. */
  readonly undelivered: readonly OutgoingMessage[];
  /** The reason in the peer's ABORT. */
  readonly causes: readonly ErrorCause[];
}

export interface SocketAssociationEvents {
  /** A path has become active or inactive, or was confirmed; or the peer's addresses have changed. */
  path: [path: PathStatus, change: PathChange];
  /** The peer reports errors. */
  'peer-error': [causes: readonly ErrorCause[]];
  /** The peer shuts down, so nothing more can be sent. Comes after its messages were read. */
  'peer-shutdown': [];
  /** The association has ended. Comes after its messages were read. */
  end: [end: AssociationEnd];
}

/** What an association needs from its socket. */
export interface AssociationOwner {
  readonly closeTimeoutMs: number;
  readonly processingTimeoutMs: number | undefined;
  readonly log: SctpHost['log'] | undefined;
  /** The association has ended, although the application may still be reading its messages. */
  onDown(association: SocketAssociation): void;
}

/** Added to the size of each received message, so that many small ones are bounded too. */
const messageCostBytes = 64;
/** Received messages that may wait for the application. With more, the receive window closes. */
const incomingHighWaterBytes = 256 * 1024;

interface Failure extends ErrorOptions {
  readonly text: string;
}

const room = Promise.resolve();

/**
 * An SCTP association: a connection to one peer, with several streams and possibly several network paths. Iterate over it to receive
 * messages; after `break`, the next loop resumes with the next message.
 *
 * Messages arrive whole, and in order within a stream unless they are sent unordered. An accepted message reaches the peer, or is
 * listed in `end.undelivered`. Both directions have backpressure. If a listener throws, only this association is aborted.
 * @example
 * ```ts
 * import { SctpSocket } from '@rserpool/sctp';
 *
 * await using association = await SctpSocket.connect({ host: '127.0.0.1', port: 3868 });
 * association.on('path', ({ address, state }) => console.log(`${address} is ${state}`));
 * await association.send('hello', { streamId: 1 });
 * for await (const message of association) {
 *   console.log(message.streamId, message.text());
 *   break;
 * }
 * ```
 */
export class SocketAssociation
  extends EventEmitter<SocketAssociationEvents>
  implements AsyncIterable<SocketMessage>, AsyncDisposable
{
  /** Called by the endpoint. */
  readonly handler: AssociationHandler;
  readonly #association: SctpAssociation;
  readonly #owner: AssociationOwner;
  readonly #inbox: Inbox<SocketMessage>;
  /** Listeners run in the async context of `connect`, or of `bind` for an accepted association. */
  readonly #events = new EventDispatcher<SocketAssociationEvents>(this, (thrown, name) =>
    this.#listenerFailed(thrown, name),
  );
  readonly #up: PromiseWithResolvers<void> = Promise.withResolvers();
  readonly #down = Promise.withResolvers<AssociationEnd>();
  /** Set while the send buffer is full. */
  #room: PromiseWithResolvers<void> | undefined;
  /** The association as the application knows it, which lags behind the protocol while messages are unread. */
  #phase: 'open' | 'closing' | 'peer-shutdown' | 'ended' = 'open';
  /** What was sent between the peer's shutdown and the end. */
  readonly #unsent: OutgoingMessage[] = [];
  #lateSends: LateSends<OutgoingMessage> | undefined;
  #closeTimer: NodeJS.Timeout | undefined;
  /** Why this side has aborted the association without the application asking for it. */
  #failure: Failure | undefined;
  #end: AssociationEnd | undefined;

  /** Only {@link SctpSocket} creates associations. @param open opens the association for a handler */
  constructor(open: (handler: AssociationHandler) => SctpAssociation, owner: AssociationOwner) {
    super();
    this.#owner = owner;
    this.handler = {
      onUp: () => this.#up.resolve(),
      onMessage: (message) => {
        this.#closeTimer?.refresh();
        this.#inbox.push(new SocketMessage(message));
      },
      onWritable: () => {
        this.#room?.resolve();
        this.#room = undefined;
      },
      onProgress: () => void this.#closeTimer?.refresh(),
      onPathChange: (path, change) => this.#events.emit('path', path, change),
      onPeerError: (causes) => this.#events.emit('peer-error', causes),
      onExtensionCallback: (callback) => this.#onExtensionCallback(callback),
      onPeerShutdown: () =>
        this.#inbox.pushEvent({ emit: () => this.#emitPeerShutdown(), awaitsCurrentMessage: true }),
      onOver: () => this.#inbox.liftBackpressure(),
      onDown: (reason, undelivered, causes) => this.#onDown(reason, undelivered, causes),
    };
    this.#association = open(this.handler);
    this.#inbox = new Inbox({
      costOf: ({ data }: SocketMessage) => data.length + messageCostBytes,
      highWater: incomingHighWaterBytes,
      source: this.#association,
      processingTimeoutMs: owner.processingTimeoutMs,
    });
    this.#up.promise.catch(() => undefined); // an application that does not wait for it gets 'end'
  }

  /** Resolves when the association is up. Never settles for an accepted one. @throws SctpError unreachable, aborted */
  get up(): Promise<void> {
    return this.#up.promise;
  }

  /** Resolves at the end, without waiting for unread messages. @internal */
  get down(): Promise<AssociationEnd> {
    return this.#down.promise;
  }

  /** How the association ended; undefined before that. */
  get end(): AssociationEnd | undefined {
    return this.#end;
  }

  /** An extension's state for this association; undefined until it is up, and if the peer does not support the extension. */
  extension<Attached extends AttachedExtension>(extension: UsableExtension<Attached>): Attached | undefined {
    return extension.of(this.#association);
  }

  get localPort(): number {
    return this.#association.localPort;
  }

  get remotePort(): number {
    return this.#association.remotePort;
  }

  get localAddresses(): readonly string[] {
    return [...this.#association.localAddresses];
  }

  get remoteAddresses(): readonly string[] {
    return [...this.#association.remoteAddresses];
  }

  /** Number of outgoing streams. Their identifiers start at 0. */
  get outboundStreams(): number {
    return this.#association.outboundStreams;
  }

  get inboundStreams(): number {
    return this.#association.inboundStreams;
  }

  /**
   * Sends a copy of a message, and resolves when there is room for more. SCTP does not report the delivery, but `end.undelivered` has the
   * messages that the peer has not acknowledged.
   * @throws SctpError invalid-argument, message-empty, message-too-large, stream-out-of-range; closed or aborted when the association is over
   */
  send(data: Uint8Array | string, options: SendOptions = {}): Promise<void> {
    const isEstablished = this.#association.state === 'established';
    if (this.#phase !== 'open' || (this.#end !== undefined && !this.#acceptsLateSends(this.#end)))
      return Promise.reject(this.#sendError());
    try {
      const message = copyMessage(data, options);
      const hasRoom = this.#association.send(message); // unless it is established, this only validates
      if (!isEstablished) return this.#sendLate(message);
      return hasRoom ? room : (this.#room ??= Promise.withResolvers()).promise;
    } catch (error) {
      if (error instanceof SctpError) return Promise.reject(error);
      throw error;
    }
  }

  /** Received messages. Ends when the association is closed, and throws an SctpError if it fails. */
  [Symbol.asyncIterator](): AsyncIterator<SocketMessage, undefined> {
    return this.#inbox.reader();
  }

  /**
   * Delivers what was sent, ends the association, and resolves with its end. Until then, messages from the peer still arrive. If the peer
   * makes no progress for `closeTimeoutMs`, the association is aborted. The result is also typed `void`, so it fits a `Promise<void>`.
   * @throws SctpError aborted if the association fails while it closes; `end.undelivered` then has the messages
   */
  // oxlint-disable-next-line typescript/no-invalid-void-type -- the result must fit where `void` is expected
  close<Result = AssociationEnd & void>(): Promise<Result>;
  /** @hidden Both signatures are generic, so that a test double without a result still matches. */
  // oxlint-disable-next-line typescript/no-invalid-void-type -- as above
  close<Result extends void>(): Promise<Result>;
  async close(): Promise<AssociationEnd> {
    const wasUp = this.#end === undefined;
    if (this.#phase === 'open') this.#phase = 'closing';
    if (wasUp) this.#shutDown();
    const end = await this.#down.promise;
    this.#inbox.closedByApplication();
    if (wasUp && end.reason !== 'closed') throw errorOf(end, this.#failure);
    return end;
  }

  /** Ends at once. @param reason sent to the peer */
  abort(reason?: string): void {
    this.#association.abort(reason);
    void this.#down.promise.then(() => this.#inbox.flushEvents());
  }

  /** Returns a snapshot of the windows, the counters and the state of each path. */
  status(): AssociationStatus {
    return this.#association.status();
  }

  /** The path that messages take while it is active. @param address of the peer */
  setPrimary(address: string): void {
    this.#association.setPrimary(address);
  }

  /** A backup path gets data only while no other path works. @param address of the peer */
  setBackup(address: string, isBackup = true): void {
    this.#association.setBackup(address, isBackup);
  }

  /** Changes protocol parameters of this association, such as its timeouts. */
  setParameters(changes: Partial<ProtocolParameters>): void {
    this.#association.setParameters(changes);
  }

  /** Probes a path by sending a HEARTBEAT. @param address of the peer */
  requestHeartbeat(address: string): void {
    this.#association.requestHeartbeat(address);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  #shutDown(): void {
    const { closeTimeoutMs } = this.#owner;
    this.#association.close();
    this.#inbox.liftBackpressure();
    const text = `the peer made no progress for ${closeTimeoutMs} ms (closeTimeoutMs) while the association closed`;
    if (closeTimeoutMs <= maxTimerMs)
      this.#closeTimer ??= setTimeout(() => this.#fail({ text }), closeTimeoutMs);
  }

  /** Only a loop that finishes the messages of a peer that has closed is a reason not to reject. */
  #acceptsLateSends({ reason }: AssociationEnd): boolean {
    return reason === 'closed' && this.#inbox.isReading;
  }

  async #sendLate(message: OutgoingMessage): Promise<void> {
    if (this.#lateSends === undefined) this.#unsent.push(message);
    else this.#lateSends.add(message);
    await this.#down.promise;
  }

  #sendError(): SctpError {
    if (this.#end !== undefined) return errorOf(this.#end, this.#failure);
    const isOwn = this.#phase === 'closing';
    return new SctpError(
      'closed',
      isOwn ? 'the association was closed' : 'the peer has shut the association down',
    );
  }

  #onExtensionCallback({ name, call, order }: ExtensionCallback): void {
    const emit = (): void => this.#events.run(name, call);
    if (order === undefined) emit();
    else this.#inbox.pushEvent({ ...order, emit, awaitsCurrentMessage: true });
  }

  #emitPeerShutdown(): void {
    if (this.#phase === 'open') this.#phase = 'peer-shutdown';
    this.#events.emit('peer-shutdown');
  }

  #listenerFailed(cause: unknown, name: string): void {
    const text = `a listener for '${name}' threw an exception`;
    const detail = cause instanceof Error ? (cause.stack ?? cause.message) : inspect(cause);
    if (this.#owner.log === undefined) emitWarning(text, { type: 'SctpWarning', detail });
    else this.#owner.log('error', 'listener threw', { text: detail, listener: name });
    this.#fail({ text, cause });
  }

  #fail(failure: Failure): void {
    if (this.#end === undefined) this.#failure ??= failure;
    this.abort(failure.text);
  }

  #onDown(
    reason: DownReason,
    unacknowledged: readonly OutgoingMessage[],
    causes: readonly ErrorCause[],
  ): void {
    const undelivered = [...unacknowledged, ...this.#unsent.splice(0)];
    const end = { reason, undelivered, causes };
    const error = errorOf(end, this.#failure);
    const isGraceful = reason === 'closed' && this.#failure === undefined;
    this.#end = end;
    this.#lateSends = new LateSends(this.#inbox, undelivered, isGraceful ? 'graceful' : 'failed');
    clearTimeout(this.#closeTimer);
    this.#closeTimer = undefined;
    this.#owner.onDown(this);
    this.#up.reject(error);
    if (reason === 'closed') this.#room?.resolve();
    else this.#room?.reject(error);
    this.#inbox.pushEvent({
      emit: () => {
        this.#phase = 'ended';
        this.#events.emit('end', end);
      },
      awaitsCurrentMessage: isGraceful,
    });
    this.#inbox.end(isGraceful ? undefined : error);
    this.#down.resolve(end);
  }
}

const texts: Readonly<Record<DownReason, string>> = {
  closed: 'the association is closed',
  unreachable: 'the peer did not answer, or refused',
  lost: 'the peer no longer answers on any path',
  aborted: 'the association was aborted',
  restarted: 'the peer has restarted and knows nothing of this association',
};

function errorOf({ reason, undelivered, causes }: AssociationEnd, failure: Failure | undefined): SctpError {
  const code = reason === 'closed' || reason === 'unreachable' ? reason : 'aborted';
  const said = causes.length > 0 ? `; the peer says: ${causes.map((cause) => cause.code).join(', ')}` : '';
  const left = undelivered.length > 0 ? `; ${undelivered.length} messages undelivered` : '';
  if (failure !== undefined) return new SctpError('aborted', `${failure.text}${left}`, failure);
  return new SctpError(code, `${texts[reason]}${said}${left}`);
}
