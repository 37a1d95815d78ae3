import type { Socket } from 'node:net';
import { checkMessage } from '@rserpool/pool-engine';
import type { Association, AssociationHandler, DownReason, Message } from '@rserpool/pool-engine';
import { queueMicrotask } from '@rserpool/runtime';
import { encodeControlFrame, FrameDecoder, printable } from '@rserpool/wire';
import type { DataFrame, DecodedFrame, HelloFrame, MalformedFrame, MessageTransport } from '@rserpool/wire';
import { heartbeatTimesOf, helloOf } from './association-options.ts';
import type { AcceptingRole, TcpAssociationOptions, TcpAssociationSettings } from './association-options.ts';
import { Heartbeat, maxControlFrameBytes } from './heartbeat.ts';
import { HeldFrames } from './held-frames.ts';
import { PhaseTimeout } from './phase-timeout.ts';
import { Receipt } from './receipt.ts';
import type { RepeatedHandshake } from './repeated-handshake.ts';
import { Sender } from './sender.ts';
import { shareReads } from './shared-reads.ts';
import { endAfterWriting, hasFailedWith, httpRefusal, reset } from './socket-endings.ts';
import { tcpTransportOf } from './tcp-address.ts';
import { mustWait, waitForTurn } from './turns.ts';

/**
 * An association over one TCP or TLS connection with the framing of `@rserpool/wire`. docs/reference/formats/tcp.md explains the rules.
 *
 * Phases: `opening` until the peer's hello; `up`; `ended` after both sides have closed gracefully, while the connection is still closing; `down`.
 * If a handler throws, its association is aborted, and Node.js gets the exception as uncaught.
 *
 * Reasons of its end: `unreachable` if refused, or without a route, the right TLS or a hello; `closed` when both have sent CLOSE; `aborted`
 * for ABORT or an exceeded limit; `lost` if the connection ends or is reset, the peer is silent, or CLOSE is not answered.
 */
export class TcpAssociation implements Association {
  wasReset = false;
  identity: string | undefined;
  names: readonly string[] | undefined;
  svidProblem: string | undefined;
  denial: string | undefined;
  tlsFailure: string | undefined;
  /** `onDown` waits while the cause of a failure is being found out. */
  diagnosis: Promise<void> | undefined;
  /** Only with TLS. */
  handshakes: RepeatedHandshake | undefined;
  peerExpiresAtMs: number | undefined;
  readonly #options: TcpAssociationSettings;
  /** Undefined on the connecting side. */
  readonly #accepting: AcceptingRole | undefined;
  readonly #socket: Socket;
  readonly #decoder: FrameDecoder;
  readonly #heartbeat: Heartbeat;
  readonly #receipt: Receipt;
  readonly #heldFrames: HeldFrames;
  readonly #sender: Sender;
  #handler: AssociationHandler | undefined;
  #localTransport: MessageTransport = tcpTransportOf(undefined, undefined);
  #remoteTransport: MessageTransport;
  #phase: 'opening' | 'up' | 'ended' | 'down' = 'opening';
  /** The peer uses ASAP without framing. */
  #bare = false;
  /** False after close, abort and onDown. Then `send` drops messages. */
  #acceptsMessages = true;
  #closedByPeer = false;
  /** This side has ended it, and its reason has to reach the peer. */
  #isDismissed = false;
  #paused = false;
  /** The application has paused, and no more can be kept for it, so the socket is not read. */
  #isFull = false;
  /** The association has broken, and the application still gets these messages, which the peer considers delivered. */
  #lastMessages: Message[] = [];
  /** It has paused for other associations, and continues when it is its turn. */
  #waitsForTurn = false;
  /** `send` has returned false, so `onWritable` must follow. */
  #owesWritable = false;
  readonly #timeout = new PhaseTimeout((text) => this.fail('lost', text));

  constructor({ role, ...options }: TcpAssociationOptions) {
    const { socket, limits, timing } = options;
    this.#options = options;
    this.#accepting = 'accept' in role ? role : undefined;
    this.#socket = socket;
    this.#handler = 'handler' in role ? role.handler : undefined;
    this.#remoteTransport =
      'remote' in role ? role.remote : tcpTransportOf(socket.remoteAddress, socket.remotePort);
    this.#decoder = new FrameDecoder({
      maxMessageBytes: limits.maxMessageBytes,
      acceptBareAsap: options.acceptBareAsap,
    });
    this.#heartbeat = new Heartbeat(options.intervals);
    this.#receipt = new Receipt(timing.acknowledgeDelayMs, () => this.#sender.schedule());
    const [address = ''] = this.#remoteTransport.addresses;
    this.#heldFrames = new HeldFrames({ limits, receipt: this.#receipt, budgets: options.budgets, address });
    this.#sender = new Sender({
      socket,
      receipt: this.#receipt,
      onFlushed: () => this.#endWhenDone(),
      onAcknowledged: () => {
        this.#peerProgressed('message');
        this.#notifyWritable();
        this.#endWhenDone();
      },
      onUnsendable: (text) => this.fail('aborted', text),
    });
    this.#timeout.start(
      'handler' in role ? timing.connectTimeoutMs : timing.handshakeTimeoutMs,
      'no hello from the peer',
    );
    socket.setNoDelay(true); // the sender batches messages better than Nagle's algorithm
    socket.on('data', (chunk: Buffer) => this.#receive(chunk));
    socket.on('error', (error) => this.fail('lost', error.message));
    socket.on('close', () => this.#connectionClosed());
    if (!socket.connecting) this.#localTransport = tcpTransportOf(socket.localAddress, socket.localPort);
  }

  get local(): MessageTransport {
    return this.#localTransport;
  }

  get remote(): MessageTransport {
    return this.#remoteTransport;
  }

  get wasRefused(): boolean {
    return hasFailedWith(this.#socket, 'ECONNREFUSED');
  }

  get isConnected(): boolean {
    return !this.#socket.pending;
  }

  get isOpening(): boolean {
    return this.#phase === 'opening';
  }

  get unreadBytes(): number {
    return this.#sender.unacknowledged.bytes;
  }

  get peerSilenceMs(): number {
    return this.#heartbeat.silenceMs;
  }

  get isPeerOverdue(): boolean {
    return this.#heartbeat.isOverdue;
  }

  roundTripTimeMs(): number | undefined {
    return this.#heartbeat.roundTripTimeMs;
  }

  /** The bytes of the message are not copied. Never change them afterwards, because there is no notification when they are no longer needed. */
  send(message: Message): boolean {
    const { limits } = this.#options;
    checkMessage(message, limits.maxMessageBytes);
    if (!this.#acceptsMessages) return true;
    const { unacknowledged } = this.#sender;
    const full = unacknowledged.bytes + message.data.length > limits.highWaterBytes;
    this.#owesWritable ||= full;
    this.#sender.add(message, full);
    if (full) this.#heldFrames.makeRoomForPeer();
    if (unacknowledged.bytes > limits.maxBufferedBytes)
      this.fail('aborted', `more than ${limits.maxBufferedBytes} bytes are waiting for the peer`);
    return !full;
  }

  pause(): void {
    this.#paused = true;
  }

  resume(): void {
    if (!this.#paused) return;
    this.#paused = false;
    queueMicrotask(() => this.#readOn());
  }

  close(): void {
    if (this.#phase === 'down' || !this.#acceptsMessages) return;
    this.#acceptsMessages = false;
    if (this.#phase === 'up') this.#startClosing(); // otherwise, `#opened` does it
  }

  abort(): void {
    this.#acceptsMessages = false;
    this.#sayAbort(this.denial ?? 'aborted by the application');
    this.#finish('aborted');
    this.#lastMessages = [];
  }

  deny(text: string): void {
    if (this.#phase === 'down') return;
    this.#logPeer('warn', 'connection denied', { text });
    this.denial = text;
    this.abort();
  }

  /** Like `deny`, but the peer may try again: only a new handshake can tell whether it is welcome. */
  dismiss(text: string): void {
    if (this.#phase === 'down') return;
    this.#logPeer('warn', 'connection denied', { text });
    this.#isDismissed = true;
    this.#sayAbort(text);
    this.#finish('aborted');
  }

  hasPeerExpired(): boolean {
    return (this.peerExpiresAtMs ?? Infinity) <= Date.now();
  }

  /** The connection of the connecting side is established, including TLS. */
  connected(): void {
    if (this.#phase !== 'opening') return;
    this.#localTransport = tcpTransportOf(this.#socket.localAddress, this.#socket.localPort);
    this.#sayHello();
  }

  /** Ends the association, and logs the reason. If it is not up yet, the reason becomes 'unreachable', and after a graceful close 'closed'. */
  fail(reason: DownReason, text: string): void {
    if (this.#phase === 'down') return;
    const actualReason =
      this.#phase === 'opening' ? 'unreachable' : this.#phase === 'ended' ? 'closed' : reason;
    // Clients try several registrars at once, and drop all but the first that answers.
    const wasDropped = reason === 'lost' && this.identity !== undefined && this.#socket.destroyed;
    if (this.#handler === undefined)
      this.#logPeer(wasDropped ? 'debug' : 'warn', 'connection refused', { text });
    else if (actualReason !== 'closed')
      this.#logPeer('info', 'association down', { reason: actualReason, text });
    if (actualReason === 'aborted') this.#sayAbort(text);
    this.#finish(actualReason);
  }

  #receive(chunk: Uint8Array): void {
    if (this.#phase !== 'opening' && this.#phase !== 'up') return;
    this.#heartbeat.received();
    this.#sender.hasRead();
    this.#decoder.push(chunk);
    if (!this.#deliver() || !this.#isUp() || this.#decoder.bufferedBytes <= maxControlFrameBytes) return;
    if (!this.#bare) this.#receipt.receivedPart();
    this.#notify((handler) => handler.onProgress?.('in'));
  }

  #readOn(): void {
    if (this.#phase === 'up' && this.#deliver()) this.#socket.resume();
  }

  /**
   * Handles received frames. @returns true if there are no more, or false if other associations must be served first, if `#heldFrames` is full,
   * or if the association has ended
   */
  #deliver(): boolean {
    while (this.#phase === 'opening' || (this.#phase === 'up' && !this.#waitsForTurn)) {
      if (this.#phase === 'up' && mustWait()) {
        this.#waitsForTurn = true;
        this.#socket.pause();
        waitForTurn(() => {
          this.#waitsForTurn = false;
          this.#readOn();
        });
        return false;
      }
      // Without framing there is nothing but messages to read.
      this.#isFull = this.#paused && this.#phase === 'up' && (this.#bare || this.#heldFrames.isFull);
      if (this.#isFull) {
        this.#socket.pause();
        return false;
      }
      const held = this.#paused ? undefined : this.#heldFrames.take();
      if (held !== undefined) {
        this.#notify((handler) => handler.onMessage(held));
        this.#answerClose();
        continue;
      }
      const frame = this.#decoder.next();
      if (frame === undefined) {
        this.#decoder.keep(); // so that it takes no more memory than is counted
        const refusal = this.#heldFrames.holdPart(this.#decoder.chargedBytes);
        if (refusal !== undefined) this.fail('aborted', refusal);
        return true;
      }
      this.#handle(frame);
    }
    return false;
  }

  #handle(frame: DecodedFrame): void {
    switch (frame.type) {
      case 'hello':
        this.#opened(frame);
        break;
      case 'bare-asap':
        this.#opened(undefined);
        break;
      case 'data':
        this.#onData(frame);
        break;
      case 'ack':
        if (this.#sender.repeats(frame.count)) this.#peerProgressed('part');
        this.#acknowledged(frame.count);
        break;
      case 'heartbeat':
        this.#sender.answerHeartbeat(frame.token);
        this.#heartbeat.receivedHeartbeat();
        this.#acknowledged(frame.count);
        break;
      case 'heartbeat-ack':
        this.#heartbeat.answered(frame.token);
        this.#acknowledged(frame.count);
        break;
      case 'close':
        this.#closedByPeer = true;
        this.#acknowledged(frame.count);
        this.#answerClose();
        break;
      case 'handshake':
        if (this.handshakes === undefined) this.fail('aborted', 'HANDSHAKE without TLS');
        else this.handshakes.receive(frame);
        break;
      case 'abort':
        if (frame.text.startsWith('access denied')) this.denial = printable(frame.text);
        this.#logPeer('info', 'association aborted by the peer', { text: frame.text });
        this.#finish('aborted');
        break;
      case 'malformed':
        this.#refuse(frame);
        break;
    }
  }

  /** @param hello undefined if the peer uses ASAP without framing */
  #opened(hello: HelloFrame | undefined): void {
    const { limits, timing } = this.#options;
    const accepting = this.#accepting;
    this.#timeout.stop();
    this.#phase = 'up';
    this.#bare = hello === undefined;
    if (hello === undefined) this.#socket.setKeepAlive(true, timing.heartbeatIntervalMs);
    else this.#startHeartbeat(hello); // before this side's hello, which takes the first heartbeat along
    if (accepting !== undefined) {
      if (!this.#bare) this.#sayHello();
      this.#guarded(() => (this.#handler = accepting.accept(this)));
    } else if (this.#acceptsMessages) {
      this.#notify((handler) => handler.onUp());
    }
    if (!this.#isUp()) return;
    this.#sender.open(this.#bare ? 'bare' : 'framed', hello?.maxMessageBytes ?? limits.maxMessageBytes);
    if (!this.#acceptsMessages) this.#startClosing();
    // Without framing, the stream must hold back the end of the connection until its last messages are read.
    if (!this.#bare) shareReads(this.#socket, this.#decoder, (chunk) => this.#receive(chunk));
    this.handshakes?.open(hello?.repeatsHandshake === true);
  }

  #startHeartbeat(hello: HelloFrame): void {
    this.#heartbeat.start({
      ...heartbeatTimesOf(this.#options, hello),
      // A side that waits for an acknowledgement which it cannot read must not wait for ever.
      isReading: () => !this.#waitsForTurn && (!this.#isFull || this.#owesWritable),
      // A full side cannot answer the peer's heartbeats.
      maySkip: () => this.#accepting !== undefined && !this.#isFull,
      sendHeartbeat: (token) => {
        this.#sender.heartbeat(token);
        if (this.#isFull) this.#readOn(); // other associations may have given back some of the budget
      },
      onSilence: (timeoutMs) => this.fail('lost', `nothing received for ${timeoutMs} ms`),
    });
  }

  #onData(frame: DataFrame): void {
    const { message, ackNow } = frame;
    if (this.#closedByPeer) this.fail('aborted', 'DATA after CLOSE');
    else if (this.#paused) {
      this.#heldFrames.add(frame);
      if (this.#owesWritable) this.#heldFrames.makeRoomForPeer();
    } else {
      this.#notify((handler) => handler.onMessage(message));
      if (!this.#bare && this.#isUp()) this.#receipt.received(message.data.length, ackNow);
    }
  }

  /** The peer's CLOSE takes effect after its messages, which the application may still answer. */
  #answerClose(): void {
    if (!this.#closedByPeer || !this.#heldFrames.isEmpty || !this.#isUp()) return;
    this.#startClosing();
    this.#receipt.request();
    this.#endWhenDone();
  }

  #acknowledged(count: number): void {
    if (this.#sender.acknowledged(count)) this.#endWhenDone();
    else this.fail('aborted', `acknowledgement of ${count}, which was not sent`);
  }

  #peerProgressed(received: 'message' | 'part'): void {
    this.#timeout.peerReceived(received, this.unreadBytes);
    this.#notify((handler) => handler.onProgress?.('out'));
  }

  #notifyWritable(): void {
    if (!this.#owesWritable || this.#sender.unacknowledged.bytes > this.#options.limits.lowWaterBytes) return;
    this.#owesWritable = false;
    if (this.#acceptsMessages) this.#notify((handler) => handler.onWritable());
  }

  #startClosing(): void {
    this.#timeout.start(this.#options.timing.closeTimeoutMs, 'close was not finished');
    this.#sender.close();
  }

  /** Ends the connection when both sides have sent CLOSE and acknowledged all messages. */
  #endWhenDone(): void {
    if (this.#phase !== 'up' || !this.#sender.closeSent || this.#sender.unacknowledged.sentCount > 0) return;
    if (!this.#bare && (!this.#closedByPeer || !this.#heldFrames.isEmpty || this.#receipt.isPending)) return;
    this.#phase = 'ended';
    this.#heartbeat.stop();
    this.#socket.resume(); // a paused socket without framing would never notice its end
    this.#socket.end();
  }

  #connectionClosed(): void {
    if (this.#bare && this.#phase === 'up') this.#phase = 'ended'; // without framing, the end of the connection is a graceful close
    if (this.#phase === 'ended') this.#finish('closed');
    else this.fail('lost', 'the connection ended without CLOSE');
  }

  #refuse({ code, text }: MalformedFrame): void {
    if (this.#phase === 'opening') {
      if (code === 'http') this.#socket.write(httpRefusal);
      if (code === 'version' && this.#accepting !== undefined) this.#sayHello(); // to tell the peer our version
    }
    this.fail('aborted', text);
  }

  #sayHello(): void {
    this.#sender.greet(helloOf(this.#options, this.handshakes?.isOffered === true));
  }

  /** Sends ABORT only if no data waits before it. So the peer may see 'lost' instead of 'aborted'. */
  #sayAbort(text: string): void {
    if (this.#phase !== 'up' || this.#bare || this.#sender.socketFull) return;
    this.#socket.write(encodeControlFrame({ type: 'abort', text }));
  }

  #finish(reason: DownReason): void {
    if (this.#phase === 'down') return;
    const wasUp = this.#phase === 'up';
    this.#phase = 'down';
    this.wasReset = this.#socket.readableEnded || hasFailedWith(this.#socket, 'ECONNRESET', 'EPIPE');
    this.#timeout.stop();
    this.#heartbeat.stop();
    this.#receipt.stop();
    this.#sender.stop();
    this.#lastMessages = this.#heldFrames.clear().reverse();
    if (wasUp && (this.#isDismissed || this.denial !== undefined)) endAfterWriting(this.#socket);
    else if (wasUp && (reason === 'lost' || this.#sender.socketFull)) reset(this.#socket);
    else this.#socket.destroy();
    const report = (): void => {
      try {
        for (let last; (last = this.#lastMessages.pop()) !== undefined;) this.#handler?.onMessage(last);
      } finally {
        this.#acceptsMessages = false;
        // V8 frees a socket only in a full collection, and until then would copy all that the handler leads to.
        const handler = this.#handler;
        this.#handler = undefined;
        handler?.onDown(reason, this.#sender.unacknowledged.undelivered());
      }
    };
    if (this.diagnosis === undefined) queueMicrotask(report);
    else void this.diagnosis.finally(() => queueMicrotask(report));
  }

  #notify(call: (handler: AssociationHandler) => void): void {
    const handler = this.#handler;
    if (handler !== undefined) this.#guarded(() => call(handler));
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

  /** A method, because the compiler does not know that a handler can change the phase. */
  #isUp(): boolean {
    return this.#phase === 'up';
  }

  #logPeer(level: 'debug' | 'info' | 'warn', event: string, fields: Readonly<Record<string, unknown>>): void {
    const { addresses, port } = this.#remoteTransport;
    this.#options.log(level, event, { ...fields, address: addresses[0], port });
  }
}
