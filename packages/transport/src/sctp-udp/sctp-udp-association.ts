import { TransportError, checkMessage, messageOverheadBytes } from '@rserpool/pool-engine';
import type {
  Association,
  AssociationHandler,
  DownReason,
  Host,
  Message,
  NetworkPath,
  Timer,
} from '@rserpool/pool-engine';
import { SctpError } from '@rserpool/sctp/engine';
import type {
  AssociationHandler as SctpHandler,
  DownReason as SctpDownReason,
  OutgoingMessage,
  ReceivedMessage,
  SctpAssociation,
} from '@rserpool/sctp/engine';
import type { MessageTransport } from '@rserpool/wire';
import type { TransportLimits, TransportTiming } from '../limits.ts';

export interface SctpUdpAssociationOptions {
  readonly host: Host;
  readonly limits: TransportLimits;
  readonly timing: TransportTiming;
  readonly isBackup: ((address: string) => boolean) | undefined;
}

/** Only for the side that connects. */
export interface ConnectingRole {
  readonly remote: MessageTransport;
  readonly handler: AssociationHandler;
  /** Called when the association is down. */
  readonly onGone: () => void;
}

/** Adapts an SCTP association to the transport port. */
export class SctpUdpAssociation implements Association {
  wasReset = false;
  /** Called by the SCTP endpoint. */
  readonly sctpHandler: SctpHandler;
  readonly #options: SctpUdpAssociationOptions;
  readonly #association: SctpAssociation;
  #handler: AssociationHandler | undefined;
  /** The address that the application gave, until the peer has announced all its addresses. */
  #requested: MessageTransport | undefined;
  /** The peer, as long as its addresses stay the same: a registrar asks with every registration. */
  #remote: MessageTransport | undefined;
  #phase: 'opening' | 'up' | 'down' = 'opening';
  #isClosing = false;
  #isPaused = false;
  /** `send` has returned false, and `onWritable` has not followed. */
  #waitsForRoom = false;
  /** The reason if this side ended the association. SCTP reports it less precisely. */
  #ownReason: DownReason | undefined;
  /** Messages that were sent after the association ended, but before the application knew. They are handed back. */
  readonly #late: Message[] = [];
  #timer: Timer | undefined;
  #isIdle: (() => boolean) | undefined;
  readonly #onGone: (() => void) | undefined;

  /** @param open returns the SCTP association for the handler */
  constructor(
    options: SctpUdpAssociationOptions,
    open: (handler: SctpHandler) => SctpAssociation,
    connecting?: ConnectingRole,
  ) {
    this.#options = options;
    this.#handler = connecting?.handler;
    this.#requested = connecting?.remote;
    this.#onGone = connecting?.onGone;
    this.sctpHandler = {
      onUp: () => this.#onUp(),
      onConnectRefused: () => this.#handler?.onConnectRefused?.(),
      onMessage: (message) => this.#handler?.onMessage(messageOf(message)),
      onWritable: () => {
        this.#waitsForRoom = false;
        this.#handler?.onWritable();
      },
      onProgress: (direction) => {
        if (direction === 'out' && this.#association.state !== 'established')
          this.#limitTime(options.timing.closeTimeoutMs);
        this.#handler?.onProgress?.(direction);
      },
      isIdle: () => this.#isIdle?.() === true,
      onOver: () => {
        this.#readOnIfNoRoomComes();
        this.#handler?.onEndPending?.();
      },
      onPathChange: () => this.#markBackups(),
      onPeerShutdown: () => this.#limitTime(options.timing.closeTimeoutMs),
      onDown: (reason, undelivered) => this.#onDown(reason, undelivered),
    };
    this.#association = open(this.sctpHandler);
    if (connecting !== undefined) this.#limitTime(options.timing.connectTimeoutMs);
  }

  /** A peer has opened it. */
  accepted(accept: (association: Association) => AssociationHandler): SctpHandler {
    this.#phase = 'up';
    this.#remote = this.remote;
    this.#markBackups();
    this.#handler = accept(this);
    return this.sctpHandler;
  }

  get remote(): MessageTransport {
    if (this.#requested !== undefined) return this.#requested;
    const { remotePort, remoteAddresses, unconfirmedAddresses } = this.#association;
    if (unconfirmedAddresses.length > 0) {
      const isProven = (address: string): boolean => !unconfirmedAddresses.includes(address);
      const proven = remoteAddresses.filter(isProven);
      // A peer that moves has none for a round trip. Until then it is who it was.
      if (proven.length > 0 || this.#remote === undefined) this.#remote = sctpTransportOf(remotePort, proven);
      return this.#remote;
    }
    if (this.#remote?.addresses !== remoteAddresses)
      this.#remote = sctpTransportOf(remotePort, remoteAddresses);
    return this.#remote;
  }

  get unconfirmedAddresses(): readonly string[] {
    return this.#association.unconfirmedAddresses;
  }

  get wasRefused(): boolean {
    return this.#association.wasRefused;
  }

  get local(): MessageTransport {
    const { localPort, localAddresses } = this.#association;
    return sctpTransportOf(localPort, localAddresses);
  }

  send(message: Message): boolean {
    checkMessage(message, this.#options.limits.maxMessageBytes);
    if (this.#isClosing || this.#phase === 'down') return true;
    const isEnding = this.#association.state !== 'established' && !this.#isOpening();
    if (isEnding) this.#late.push(message);
    else if (this.#sendNow(message)) return true;
    this.#waitsForRoom = true;
    this.#readOnIfNoRoomComes();
    return false;
  }

  fence(): void {
    this.#association.fence();
  }

  get unreadBytes(): number {
    const { bytes, messages } = this.#association.unacknowledged;
    return bytes + messages * messageOverheadBytes;
  }

  roundTripTimeMs(): number | undefined {
    return this.#phase === 'up' ? this.#association.roundTripTimeMs() : undefined;
  }

  get peerSilenceMs(): number {
    return this.#association.peerSilenceMs;
  }

  get isPeerOverdue(): boolean {
    const paths = this.paths();
    return paths.length > 0 && paths.every(({ state }) => state !== 'active');
  }

  paths(): readonly NetworkPath[] {
    return this.#association.status().paths.map((path) => ({
      localAddress: path.localAddress,
      remoteAddress: path.address,
      state: path.isPotentiallyFailed ? 'potentially-failed' : path.state,
      isBackup: path.isBackup,
      roundTripTimeMs: path.smoothedRoundTripTimeMs,
      sentBytes: path.sentBytes,
      receivedBytes: path.receivedBytes,
    }));
  }

  setIdleCheck(isIdle: () => boolean): void {
    this.#isIdle = isIdle;
  }

  pause(): void {
    this.#isPaused = true;
    this.#association.pause();
    this.#readOnIfNoRoomComes();
  }

  resume(): void {
    this.#isPaused = false;
    this.#association.resume();
  }

  close(): void {
    if (this.#isClosing || this.#phase === 'down') return;
    this.#isClosing = true;
    this.#association.close();
    if (this.#phase === 'up') this.#limitTime(this.#options.timing.closeTimeoutMs);
  }

  abort(): void {
    this.#endAs('aborted');
  }

  /** `onDown` waits behind unread messages, so an application that has paused until there is room would never hear it. */
  #readOnIfNoRoomComes(): void {
    if (this.#waitsForRoom && this.#isPaused && this.#association.state === 'closed') this.resume();
  }

  #markBackups(): void {
    const { isBackup } = this.#options;
    if (isBackup === undefined) return;
    for (const { address, localAddress } of this.#association.status().paths)
      this.#association.setBackup(address, isBackup(address) || isBackup(localAddress));
  }

  #sendNow(message: Message): boolean {
    try {
      return this.#association.send(message);
    } catch (error) {
      if (!(error instanceof SctpError)) throw error;
      throw new TransportError('invalid-argument', error.message, { cause: error });
    }
  }

  #onUp(): void {
    this.#phase = 'up';
    this.#requested = undefined;
    this.#remote = this.remote;
    this.#markBackups();
    this.#timer?.cancel();
    if (this.#isPaused) this.#association.pause();
    this.#handler?.onUp();
  }

  #endAs(reason: DownReason): void {
    if (this.#phase === 'down') return;
    this.#isClosing = true;
    if (this.#association.state !== 'closed') this.#ownReason = reason;
    this.#association.abort();
  }

  #limitTime(limitMs: number): void {
    this.#timer?.cancel();
    this.#timer = this.#options.host.setTimer(limitMs, () => {
      // If SCTP has already finished, this only waits for a paused application.
      if (this.#association.state !== 'closed') this.#endAs(this.#isOpening() ? 'unreachable' : 'lost');
    });
  }

  #isOpening(): boolean {
    const { state } = this.#association;
    return state === 'cookie-wait' || state === 'cookie-echoed';
  }

  #onDown(sctpReason: SctpDownReason, undelivered: readonly OutgoingMessage[]): void {
    const reason = this.#ownReason ?? (sctpReason === 'restarted' ? 'lost' : sctpReason);
    this.wasReset = sctpReason === 'restarted' || this.#association.isPeerProcessGone;
    this.#phase = 'down';
    this.#timer?.cancel();
    if (reason !== 'closed') {
      const { addresses, port } = this.remote;
      this.#options.host.log('info', 'association down', {
        reason,
        text: sctpReason,
        address: addresses[0],
        port,
      });
    }
    this.#onGone?.();
    this.#handler?.onDown(reason, [...undelivered.filter(isMessage), ...this.#late]);
  }
}

/** Creates an SCTP transport parameter without a control channel. Pool elements, which have one, say so when they register. */
export function sctpTransportOf(port: number, addresses: readonly string[]): MessageTransport {
  return { protocol: 'sctp', port, use: 'data', addresses };
}

function messageOf({ payloadProtocolId, streamId, data }: ReceivedMessage): Message {
  return { payloadProtocolId, streamId, data };
}

/** SCTP hands back the same objects that `send` passed to it, and those were all messages. */
function isMessage(message: OutgoingMessage): message is Message {
  return message.payloadProtocolId !== undefined && message.streamId !== undefined;
}
