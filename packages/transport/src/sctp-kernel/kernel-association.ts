import { checkMessage } from '@rserpool/pool-engine';
import type { Association, AssociationHandler, DownReason, Message } from '@rserpool/pool-engine';
import { clearTimeout, queueMicrotask, setImmediate, setTimeout } from '@rserpool/runtime';
import type { MessageTransport } from '@rserpool/wire';
import type { TransportLimits, TransportTiming } from '../limits.ts';
import type { PollEvents } from '../linux/koffi.ts';
import type { Readiness } from '../linux/readiness.ts';
import { Errno, systemErrorName } from '../linux/c-library.ts';
import type { TransportLog } from '../transport-log.ts';
import { demandHeartbeat } from './kernel-parameters.ts';
import { KernelSender } from './kernel-sender.ts';
import type { KernelSocket, Received } from './kernel-socket.ts';
import { kernelStatus, roundTripTimeMs } from './kernel-status.ts';
import type { KernelStatus } from './kernel-status.ts';
import type { AssociationChange } from './notification.ts';
import { SctpFlag } from './sctp-structures.ts';
import { Undelivered, joined } from './undelivered.ts';

/** Messages and notifications that an association reads in one turn of the event loop, so that a busy peer does not delay the others. */
const receivedPerTurn = 64;

export interface KernelAssociationOptions {
  readonly limits: TransportLimits;
  readonly timing: TransportTiming;
  readonly log: TransportLog;
  /** Length of a tick of the kernel's clock, which is its unit of round-trip times. */
  readonly tickMs: number;
  readonly rtoInitialMs: number;
  /** Size of the kernel's send buffer, as the kernel counts. It also limits the size of a message. */
  readonly sendBufferBytes: number;
}

/** An association that the kernel has established. */
export interface KernelConnection {
  readonly associationId: number;
  /** The association's own socket; undefined if it ended before it could be peeled off. Then its data is on the endpoint's socket. */
  readonly socket: KernelSocket | undefined;
  readonly local: MessageTransport;
  readonly remote: MessageTransport;
}

/** The endpoint on whose socket the association was opened. */
export interface KernelAssociationOwner {
  /** Gives up an association that is not up yet. */
  abandon(association: KernelAssociation): void;
  /** The peer has restarted. The kernel's association continues, but its state is new. */
  restarted(connection: KernelConnection): void;
  /** The association is down. */
  forget(association: KernelAssociation): void;
}

/**
 * An association with its own socket, which was peeled off the endpoint's socket. So it has its own buffers, and a slow application or peer
 * does not block the others.
 *
 * Phases: `opening`; `up`; `draining` after the kernel's association has ended, while undelivered messages are read back; `down`. If a handler
 * throws, its association is aborted, and Node.js gets the exception as uncaught.
 */
export class KernelAssociation implements Association {
  readonly #options: KernelAssociationOptions;
  readonly #owner: KernelAssociationOwner;
  readonly #sender: KernelSender;
  readonly #undelivered = new Undelivered();
  #handler: AssociationHandler | undefined;
  #phase: 'opening' | 'up' | 'draining' | 'down' = 'opening';
  /** Why the kernel's association ended. */
  #reason: DownReason = 'lost';
  #remote: MessageTransport;
  /** Addresses that the peer has announced, but from which it has not answered yet (RFC 9260 section 5.4). */
  readonly #unconfirmed = new Set<string>();
  #local: MessageTransport;
  #connection: KernelConnection | undefined;
  #readiness: Readiness | undefined;
  /** False after close, abort and onDown. Then `send` drops messages. */
  #acceptsMessages = true;
  #paused = false;
  /** Received parts of an incomplete message. */
  #pieces: Message[] = [];
  #piecesBytes = 0;
  /** Received on the endpoint's socket while the application had paused. */
  #held: Received[] = [];
  #timer: NodeJS.Timeout | undefined;

  /** @param handler only for the side that connects */
  constructor(
    options: KernelAssociationOptions,
    owner: KernelAssociationOwner,
    transports: { readonly local: MessageTransport; readonly remote: MessageTransport },
    handler?: AssociationHandler,
  ) {
    this.#options = options;
    this.#owner = owner;
    this.#local = transports.local;
    this.#remote = transports.remote;
    this.#handler = handler;
    this.#sender = new KernelSender({
      limits: options.limits,
      sendBufferBytes: options.sendBufferBytes,
      onWatch: () => this.#watch(),
      onRoom: () => this.#acceptsMessages && this.#notify((handler) => handler.onWritable()),
      onRefused: (text) => this.fail('aborted', text),
    });
    if (handler !== undefined) this.#limitTime(options.timing.connectTimeoutMs, 'unreachable');
  }

  get remote(): MessageTransport {
    const addresses = this.#remote.addresses.filter((address) => !this.#unconfirmed.has(address));
    return { ...this.#remote, addresses };
  }

  get unconfirmedAddresses(): readonly string[] {
    return [...this.#unconfirmed];
  }

  get local(): MessageTransport {
    return this.#local;
  }

  get unreadBytes(): number {
    return this.#sender.unreadBytes();
  }

  /** The resolution is one tick of the kernel, which is 4 ms on Debian. */
  roundTripTimeMs(): number | undefined {
    const { tickMs, rtoInitialMs } = this.#options;
    const { socket, associationId = 0 } = this.#connection ?? {};
    return socket && roundTripTimeMs(socket, associationId, tickMs, rtoInitialMs);
  }

  /** Undefined if the kernel has no such association. */
  status(): KernelStatus | undefined {
    const { socket, associationId = 0 } = this.#connection ?? {};
    return socket && kernelStatus(socket, associationId);
  }

  send(message: Message): boolean {
    const { limits, sendBufferBytes } = this.#options;
    checkMessage(message, Math.min(limits.maxMessageBytes, sendBufferBytes));
    if (!this.#acceptsMessages) return true;
    const hasRoom = this.#sender.add(message);
    if (this.#sender.heldBytes > limits.maxBufferedBytes)
      this.fail('aborted', `more than ${limits.maxBufferedBytes} bytes are waiting for the peer`);
    return hasRoom;
  }

  fence(): void {
    this.#sender.fence();
  }

  /** The kernel continues to receive until its buffer is full. Then the peer must wait. */
  pause(): void {
    this.#paused = true;
    this.#watch();
  }

  resume(): void {
    if (!this.#paused) return;
    this.#paused = false;
    this.#watch();
    if (this.#held.length > 0) setImmediate(() => this.#handleHeld());
  }

  close(): void {
    if (!this.#acceptsMessages || this.#phase === 'down') return;
    this.#acceptsMessages = false;
    if (this.#phase === 'up') this.#startClosing(); // otherwise, `#start` does it
  }

  abort(): void {
    if (this.#phase === 'down') return;
    this.#acceptsMessages = false;
    this.#breakOff('aborted', 'aborted by the application');
  }

  /** Ends the association, and logs the reason. */
  fail(reason: DownReason, text: string): void {
    if (this.#phase === 'down') return;
    this.#logPeer('info', 'association down', { reason, text });
    this.#breakOff(reason, text);
  }

  /** The association is up on the connecting side. */
  opened(connection: KernelConnection): void {
    this.#begin(connection);
    if (this.#acceptsMessages) this.#notify((handler) => handler.onUp());
    this.#start();
  }

  /** The association is up on the accepting side. */
  accepted(connection: KernelConnection, accept: (association: Association) => AssociationHandler): void {
    this.#begin(connection);
    this.#guarded(() => (this.#handler = accept(this)));
    this.#start();
  }

  /** Handles data or a notification from the endpoint's socket. */
  receive(received: Received): void {
    if (this.#paused || this.#held.length > 0) this.#held.push(received);
    else this.#handle(received);
  }

  /** There is nothing left to read on the endpoint's socket. */
  drained(): void {
    if (this.#phase === 'draining' && this.#held.length === 0) this.#finish(this.#reason);
  }

  #begin(connection: KernelConnection): void {
    clearTimeout(this.#timer);
    this.#connection = connection;
    this.#local = connection.local;
    this.#remote = connection.remote;
    this.#phase = 'up';
    for (const { address, state } of this.status()?.paths ?? [])
      if (state === 'unconfirmed') this.#unconfirmed.add(address);
  }

  #start(): void {
    const { socket, associationId = 0 } = this.#connection ?? {};
    if (this.#phase !== 'up') return;
    this.#readiness = socket?.watch((ready) => this.#ready(ready));
    if (socket !== undefined) demandHeartbeat(socket, associationId);
    this.#sender.start(socket, associationId);
    if (!this.#acceptsMessages) this.#startClosing();
    this.#watch();
  }

  #ready({ readable, writable }: PollEvents): void {
    if (readable) this.#read();
    if (writable && this.#phase === 'up') this.#sender.writable();
  }

  #watch(): void {
    this.#readiness?.want({ readable: !this.#paused, writable: this.#sender.wantsWritable });
  }

  /** After the association has ended, this reads everything that is left, because `onDown` reports all undelivered messages together. */
  #read(): void {
    const socket = this.#connection?.socket;
    for (
      let count = 0;
      socket !== undefined && (count < receivedPerTurn || this.#phase === 'draining');
      count += 1
    ) {
      if (this.#phase === 'down' || (this.#paused && this.#phase === 'up')) return;
      const received = socket.receive();
      if (typeof received !== 'number') {
        this.#handle(received);
        continue;
      }
      if (this.#phase === 'draining') this.#finish(this.#reason);
      else if (received !== Errno.again && received !== Errno.interrupted)
        this.fail('lost', `recvmsg: ${systemErrorName(received)}`);
      return;
    }
  }

  #handleHeld(): void {
    while (!this.#paused && this.#phase !== 'down') {
      const received = this.#held.shift();
      if (received === undefined) break;
      this.#handle(received);
    }
    this.drained();
  }

  #handle(received: Received): void {
    switch (received.type) {
      case 'data':
        this.#onData(received);
        break;
      case 'association-change':
        this.#onChange(received);
        break;
      case 'send-failed':
        this.#undelivered.add(received.context, received.fragment);
        break;
      case 'shutdown':
        this.#limitTime(this.#options.timing.closeTimeoutMs, 'lost');
        break;
      case 'partial-delivery-aborted':
        this.#pieces = [];
        this.#piecesBytes = 0;
        break;
      case 'peer-address-change':
        if (received.state === 'confirmed' || received.state === 'available')
          this.#unconfirmed.delete(received.address);
        this.#options.log('info', 'path changed', { address: received.address, state: received.state });
        break;
      case 'remote-error':
        this.#logPeer('warn', 'error reported by the peer', { cause: received.cause });
        break;
      case 'other':
        break;
    }
  }

  #onData({ bytes, streamId, payloadProtocolId, endOfMessage }: Extract<Received, { type: 'data' }>): void {
    this.#pieces.push({ payloadProtocolId, streamId, data: bytes });
    this.#piecesBytes += bytes.length;
    if (this.#piecesBytes > this.#options.limits.maxMessageBytes) {
      this.fail('aborted', `a message of more than ${this.#options.limits.maxMessageBytes} bytes`);
    } else if (endOfMessage) {
      const [first, ...others] = this.#pieces;
      this.#pieces = [];
      this.#piecesBytes = 0;
      if (first !== undefined) this.#notify((handler) => handler.onMessage(joined(first, others)));
    } else this.#notify((handler) => handler.onProgress?.('in'));
  }

  #onChange({ state, isAborted }: AssociationChange): void {
    if (state === 'up') return;
    if (state === 'restarted') {
      this.#restart();
      return;
    }
    this.#reason = state === 'closed' ? 'closed' : isAborted ? 'aborted' : 'lost';
    if (this.#reason !== 'closed')
      this.#logPeer('info', 'association down', { reason: this.#reason, text: state });
    this.#phase = 'draining';
    this.#sender.stop();
    clearTimeout(this.#timer);
  }

  /** For the application, the old association is lost, because the peer has lost its state (RFC 9260 section 5.2). */
  #restart(): void {
    const connection = this.#connection;
    this.#logPeer('info', 'association down', { reason: 'lost', text: 'the peer has restarted' });
    this.#connection = undefined; // the new association keeps the socket
    this.#finish('lost');
    if (connection !== undefined) this.#owner.restarted(connection);
  }

  #startClosing(): void {
    this.#limitTime(this.#options.timing.closeTimeoutMs, 'lost');
    this.#sender.close();
  }

  /** Aborts the association, and collects the messages that the kernel hands back. */
  #breakOff(reason: DownReason, text: string): void {
    const { socket, associationId = 0 } = this.#connection ?? {};
    if (this.#phase === 'opening') this.#owner.abandon(this);
    if (this.#phase === 'up') socket?.end(associationId, SctpFlag.abort, text);
    for (let received = socket?.receive(); typeof received === 'object'; received = socket?.receive()) {
      if (received.type === 'send-failed') this.#undelivered.add(received.context, received.fragment);
    }
    this.#finish(reason);
  }

  #finish(reason: DownReason): void {
    this.#phase = 'down';
    clearTimeout(this.#timer);
    this.#sender.stop();
    this.#readiness?.close();
    this.#connection?.socket?.close();
    this.#connection = undefined;
    this.#held = [];
    this.#owner.forget(this);
    queueMicrotask(() => {
      this.#acceptsMessages = false;
      this.#handler?.onDown(reason, [...this.#undelivered.messages(), ...this.#sender.waiting]);
    });
  }

  #notify(call: (handler: AssociationHandler) => void): void {
    const handler = this.#handler;
    if (handler !== undefined && this.#phase === 'up') this.#guarded(() => call(handler));
  }

  /** If the application throws, its association is aborted before the exception propagates. */
  #guarded(call: () => void): void {
    let returned = false;
    try {
      call();
      returned = true;
    } finally {
      if (!returned) this.fail('aborted', 'the handler threw an exception');
    }
  }

  #limitTime(limitMs: number, reason: DownReason): void {
    clearTimeout(this.#timer);
    const text = reason === 'unreachable' ? 'not established' : 'close was not finished';
    const { unreadBytes } = this;
    this.#timer = setTimeout(() => {
      const hasPeerProgressed = this.unreadBytes < unreadBytes;
      if (hasPeerProgressed) this.#limitTime(limitMs, reason);
      else this.fail(reason, `${text} within ${limitMs} ms`);
    }, limitMs);
  }

  #logPeer(level: 'info' | 'warn', event: string, fields: Readonly<Record<string, unknown>>): void {
    const { addresses, port } = this.#remote;
    this.#options.log(level, event, { ...fields, address: addresses[0], port });
  }
}
