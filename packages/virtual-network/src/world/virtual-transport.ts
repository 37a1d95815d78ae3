import type {
  Association,
  AssociationHandler,
  DownReason,
  Endpoint,
  Message,
  TransportPort,
} from '@rserpool/pool-engine';
import type { MessageTransport } from '@rserpool/wire';
import type { VirtualChannel, VirtualChannelHandler } from './virtual-channel.ts';
import type { VirtualNode } from './virtual-node.ts';
import { VirtualProtocol } from './virtual-protocol.ts';

/** Unacknowledged bytes of one association at which `send` asks the sender to wait; half of it makes it writable again. */
export const virtualSendBufferBytes = 65_536;

/** A sender that goes on with so much unacknowledged is aborted. Real transports also allow 16 times the point at which it should wait. */
const maxBufferedBytes = 16 * virtualSendBufferBytes;

/**
 * The transport port over {@link VirtualChannel}s: fast, and no SCTP. One instance belongs to one network.
 * It gives no more than the port promises: a paused end acknowledges nothing, and a message shows no progress before it is whole.
 */
export class VirtualTransport {
  readonly #protocol = new VirtualProtocol<Message>(({ data }) => data.length);

  /** The port as the process of a node sees it. @param from where it connects from; default: another port each time */
  port(node: VirtualNode, from?: MessageTransport): TransportPort {
    return {
      connect: (remote, handler) =>
        new VirtualAssociation(handler).connect(this.#protocol, node, remote, from),
      listen: (local, accept) => new Promise((resolve) => resolve(this.#listen(node, local, accept))),
    };
  }

  #listen(
    node: VirtualNode,
    wanted: MessageTransport,
    accept: (association: Association) => AssociationHandler,
  ): Endpoint {
    const local = { ...wanted, port: wanted.port === 0 ? node.ephemeralPort() : wanted.port };
    const accepted = new Set<VirtualAssociation>();
    const listener = this.#protocol.listenRaw(node, local, (channel) => {
      const association = new VirtualAssociation(undefined, () => accepted.delete(association));
      accepted.add(association);
      return association.accepted(channel, accept);
    });
    return {
      local,
      connect: (remote, handler) =>
        new VirtualAssociation(handler).connect(this.#protocol, node, remote, local),
      close: () => {
        listener.close();
        for (const association of accepted) association.abort();
      },
    };
  }
}

class VirtualAssociation implements Association, VirtualChannelHandler<Message> {
  #handler: AssociationHandler | undefined;
  #channel: VirtualChannel<Message> | undefined;
  readonly #onGone: () => void;
  /** Oldest first. */
  readonly #unacknowledged: Message[] = [];
  #unacknowledgedBytes = 0;
  #acknowledgedCount = 0;
  #mustWait = false;

  constructor(handler?: AssociationHandler, onGone: () => void = () => undefined) {
    this.#handler = handler;
    this.#onGone = onGone;
  }

  connect(
    protocol: VirtualProtocol<Message>,
    node: VirtualNode,
    remote: MessageTransport,
    local?: MessageTransport,
  ): this {
    this.#channel =
      local === undefined
        ? protocol.connect(node, remote, this)
        : protocol.connectFrom(node, local, remote, this);
    return this;
  }

  accepted(channel: VirtualChannel<Message>, accept: (association: Association) => AssociationHandler): this {
    this.#channel = channel;
    this.#handler = accept(this);
    return this;
  }

  get remote(): MessageTransport {
    return this.#opened().remote;
  }

  get local(): MessageTransport {
    return this.#opened().local;
  }

  send(message: Message): boolean {
    const channel = this.#opened();
    if (!channel.takesMessages) return true;
    const isOverrun = this.#unacknowledgedBytes > maxBufferedBytes;
    this.#unacknowledged.push(message);
    this.#unacknowledgedBytes += message.data.length;
    channel.send(message);
    if (isOverrun) channel.abort();
    this.#mustWait ||= this.#unacknowledgedBytes >= virtualSendBufferBytes;
    return !this.#mustWait;
  }

  get wasRefused(): boolean {
    return this.#opened().wasRefused;
  }

  get wasReset(): boolean {
    return this.#opened().wasReset;
  }

  get unreadBytes(): number {
    return this.#unacknowledgedBytes;
  }

  roundTripTimeMs(): number | undefined {
    return this.#opened().roundTripTimeMs();
  }

  pause(): void {
    this.#opened().pause();
  }

  resume(): void {
    this.#opened().resume();
  }

  close(): void {
    this.#opened().close();
  }

  abort(): void {
    this.#opened().abort();
  }

  onUp(): void {
    this.#handler?.onUp();
  }

  onMessage(message: Message): void {
    this.#handler?.onMessage(message);
  }

  onAcknowledged(count: number): void {
    for (; this.#acknowledgedCount < count; this.#acknowledgedCount++)
      this.#unacknowledgedBytes -= this.#unacknowledged.shift()?.data.length ?? 0;
    if (!this.#mustWait || this.#unacknowledgedBytes > virtualSendBufferBytes / 2) return;
    this.#mustWait = false;
    this.#handler?.onWritable();
  }

  onDown(reason: DownReason): void {
    this.#onGone();
    this.#handler?.onDown(reason, reason === 'closed' ? [] : this.#unacknowledged);
  }

  #opened(): VirtualChannel<Message> {
    if (this.#channel === undefined) throw new Error('association: used before it was opened');
    return this.#channel;
  }
}
