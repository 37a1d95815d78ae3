import { EventEmitter } from 'node:events';
import type { AssociationHandler, DownReason } from '../association/association-handler.ts';
import type { AssociationStatus, PathChange, PathStatus } from '../association/association-status.ts';
import type { AttachedExtension, UsableExtension } from '../association/extension.ts';
import type { OutgoingMessage } from '../association/message.ts';
import type { SctpAssociation } from '../association/sctp-association.ts';
import type { ErrorCause } from '../causes/error-cause.ts';
import { AsyncContext } from '../link/async-context.ts';
import type { ProtocolParameters } from '../port/protocol-parameters.ts';
import { SctpError } from '../sctp-error.ts';
import { deferred } from './deferred.ts';
import type { Deferred } from './deferred.ts';
import { IncomingQueue } from './incoming-queue.ts';
import { SocketMessage, outgoingMessage } from './socket-message.ts';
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
  /** The peer shuts down, so nothing more can be sent. */
  'peer-shutdown': [];
  /** The association has ended. */
  end: [end: AssociationEnd];
}

/** Added to the size of each received message, so that many small ones are bounded too. */
const messageCostBytes = 64;
/** Received messages that may wait for the application. With more, the receive window closes. */
const incomingHighWaterBytes = 256 * 1024;

const room = Promise.resolve();

/** An association with a peer. Iterate over it to receive messages. After leaving a loop, you can start another one. */
export class SocketAssociation
  extends EventEmitter<SocketAssociationEvents>
  implements AsyncIterable<SocketMessage>, AsyncDisposable
{
  /** Called by the endpoint. */
  readonly handler: AssociationHandler;
  readonly #association: SctpAssociation;
  readonly #incoming: IncomingQueue<SocketMessage>;
  /** The async context of its listeners: that of `connect`, or of `bind` for an accepted association. */
  readonly #context = AsyncContext.capture();
  readonly #up = deferred();
  readonly #down = deferred();
  /** Set while the send buffer is full. */
  #room: Deferred | undefined;
  /** Why nothing can be sent any more. */
  #unsendable: string | undefined;
  #end: AssociationEnd | undefined;

  /** Only {@link SctpSocket} creates associations. @param open opens the association for a handler */
  constructor(open: (handler: AssociationHandler) => SctpAssociation) {
    super();
    this.handler = {
      onUp: () => this.#up.resolve(),
      onMessage: (message) => this.#incoming.push(new SocketMessage(message)),
      onWritable: () => {
        this.#room?.resolve();
        this.#room = undefined;
      },
      onPathChange: (path, change) => void this.#context.run(() => this.emit('path', path, change)),
      onPeerError: (causes) => void this.#context.run(() => this.emit('peer-error', causes)),
      onPeerShutdown: () => {
        this.#unsendable ??= 'the peer has shut the association down';
        this.#context.run(() => this.emit('peer-shutdown'));
      },
      onDown: (reason, undelivered, causes) => this.#onDown({ reason, undelivered, causes }),
    };
    this.#association = open(this.handler);
    this.#incoming = new IncomingQueue({
      costOf: ({ data }: SocketMessage) => data.length + messageCostBytes,
      highWater: incomingHighWaterBytes,
      flow: this.#association,
    });
    this.#up.promise.catch(() => undefined); // an application that does not wait for it gets 'end'
  }

  /** Resolves when the association is up. Never settles for an accepted one. @throws SctpError unreachable, aborted */
  get up(): Promise<void> {
    return this.#up.promise;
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
    return this.#association.localAddresses;
  }

  get remoteAddresses(): readonly string[] {
    return this.#association.remoteAddresses;
  }

  /** Number of outgoing streams. Their identifiers start at 0. */
  get outboundStreams(): number {
    return this.#association.outboundStreams;
  }

  get inboundStreams(): number {
    return this.#association.inboundStreams;
  }

  /**
   * Sends a message, and resolves when there is room for more. Do not change the bytes before they are delivered. SCTP does not report the
   * delivery, but if the association fails, `end.undelivered` has the messages that the peer has not acknowledged.
   * @throws SctpError message-empty, message-too-large, stream-out-of-range; closed or aborted when the association is over
   */
  send(data: Uint8Array | string, options: SendOptions = {}): Promise<void> {
    if (this.#end !== undefined) return Promise.reject(errorOf(this.#end));
    if (this.#unsendable !== undefined) return Promise.reject(new SctpError('closed', this.#unsendable));
    try {
      if (this.#association.send(outgoingMessage(data, options))) return room;
    } catch (error) {
      if (error instanceof SctpError) return Promise.reject(error);
      throw error;
    }
    this.#room ??= deferred();
    return this.#room.promise;
  }

  /** Received messages. Ends when the association is closed, and throws an SctpError if it fails. */
  [Symbol.asyncIterator](): AsyncIterator<SocketMessage, undefined> {
    return this.#incoming;
  }

  /**
   * Delivers what was sent, ends the association, and then resolves. Until then, messages from the peer still arrive.
   * @throws SctpError aborted when it failed before all was delivered
   */
  async close(): Promise<void> {
    if (this.#end !== undefined) return;
    this.#unsendable ??= 'the association was closed';
    this.#association.close();
    await this.#down.promise;
    const end = this.end;
    if (end !== undefined && end.reason !== 'closed') throw errorOf(end);
  }

  /** Ends at once. @param reason sent to the peer */
  abort(reason?: string): void {
    this.#association.abort(reason);
  }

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

  setParameters(changes: Partial<ProtocolParameters>): void {
    this.#association.setParameters(changes);
  }

  /** Asks on a path whether the peer is there. @param address of the peer */
  requestHeartbeat(address: string): void {
    this.#association.requestHeartbeat(address);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #onDown(end: AssociationEnd): void {
    this.#end = end;
    const error = errorOf(end);
    this.#up.reject(error);
    if (end.reason === 'closed') this.#room?.resolve();
    else this.#room?.reject(error);
    this.#incoming.end(end.reason === 'closed' ? undefined : error);
    this.#down.resolve();
    this.#context.run(() => this.emit('end', end));
  }
}

const texts: Readonly<Record<DownReason, string>> = {
  closed: 'the association is closed',
  unreachable: 'the peer did not answer, or refused',
  lost: 'the peer no longer answers on any path',
  aborted: 'the association was aborted',
  restarted: 'the peer has restarted and knows nothing of this association',
};

function errorOf({ reason, undelivered, causes }: AssociationEnd): SctpError {
  const code = reason === 'closed' || reason === 'unreachable' ? reason : 'aborted';
  const said = causes.length > 0 ? `; the peer says: ${causes.map((cause) => cause.code).join(', ')}` : '';
  const left = undelivered.length > 0 ? `; ${undelivered.length} messages undelivered` : '';
  return new SctpError(code, `${texts[reason]}${said}${left}`);
}
