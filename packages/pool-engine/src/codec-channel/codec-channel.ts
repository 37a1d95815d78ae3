import { WireEncodeError } from '@rserpool/wire';
import type { DecodeResult, IpAddress, MessageTransport, Profile } from '@rserpool/wire';
import { messageOverheadBytes } from '../port/association.ts';
import type { Association, AssociationHandler, Message, TransportPort } from '../port/association.ts';
import type {
  Channel,
  ChannelAcceptor,
  ChannelConnector,
  ChannelHandler,
  DownReason,
} from '../port/channel.ts';
import type { Host, LogLevel } from '../port/host.ts';
import type { MessageCodec } from './message-codec.ts';
import type { UnreadBudget } from './unread-budget.ts';

export interface CodecChannelOptions {
  readonly host: Host;
  /** Message format for every peer. Default: the format that the peer uses. */
  readonly profile?: Profile | undefined;
  /** Messages of one association that could not be decoded; after this many it is aborted, because the peer is broken or hostile. */
  readonly maxUndecodableMessages: number;
  /** Shared by several associations. Default: only each transport's own limit applies. */
  readonly unread?: UnreadBudget;
}

export const codecChannelDefaults = { maxUndecodableMessages: 16 } as const;

/**
 * Typed messages of one protocol over an {@link Association}. Encodes and decodes them, follows the peer's message
 * format, and answers bad input.
 */
class CodecChannel<M> implements Channel<M>, AssociationHandler {
  readonly #codec: MessageCodec<M>;
  readonly #options: CodecChannelOptions;
  #association: Association | undefined;
  #handler: ChannelHandler<M> | undefined;
  #profile: Profile | undefined;
  #undecodable = 0;
  #isDown = false;

  constructor(codec: MessageCodec<M>, options: CodecChannelOptions) {
    this.#codec = codec;
    this.#options = options;
  }

  /** Separate from the constructor because an association needs its handler, and the channel's handler may need the channel. */
  bind(association: Association, handler: (channel: Channel<M>) => ChannelHandler<M>): void {
    this.#association = association;
    this.#handler = handler(this);
  }

  get remote(): MessageTransport {
    return this.#bound.remote;
  }

  get unconfirmedAddresses(): readonly IpAddress[] {
    return this.#bound.unconfirmedAddresses ?? [];
  }

  get wasRefused(): boolean {
    return this.#bound.wasRefused === true;
  }

  get isConnected(): boolean {
    return this.#bound.isConnected === true;
  }

  get identity(): string | undefined {
    return this.#bound.identity;
  }

  get names(): readonly string[] | undefined {
    return this.#bound.names;
  }

  get svidProblem(): string | undefined {
    return this.#bound.svidProblem;
  }

  /** @internal */
  get peerExpiresAtMs(): number | undefined {
    return this.#bound.peerExpiresAtMs;
  }

  get tlsFailure(): string | undefined {
    return this.#bound.tlsFailure;
  }

  get denial(): string | undefined {
    return this.#bound.denial;
  }

  get local(): MessageTransport {
    return this.#bound.local;
  }

  get profile(): Profile | undefined {
    return this.#options.profile ?? this.#profile;
  }

  send(message: M): void {
    const data = this.#encode(message);
    if (data === undefined) {
      this.abort();
      return;
    }
    this.#bound.send({ payloadProtocolId: this.#codec.payloadProtocolId, streamId: 0, data });
    if (!this.#isDown) this.#options.unread?.sent(this.#bound, data.length + messageOverheadBytes);
  }

  get unreadBytes(): number {
    return this.#bound.unreadBytes;
  }

  roundTripTimeMs(): number | undefined {
    return this.#bound.roundTripTimeMs();
  }

  /** @internal */
  setIdleCheck(isIdle: () => boolean): void {
    this.#bound.setIdleCheck?.(isIdle);
  }

  close(): void {
    this.#bound.close();
  }

  abort(): void {
    this.#bound.abort();
  }

  onUp(): void {
    this.#handler?.onUp();
  }

  onWritable(): void {
    // Engines limit what they send and check unreadBytes; only sessions wait for room.
  }

  onDown(reason: DownReason): void {
    this.#isDown = true;
    this.#options.unread?.ended(this.#bound);
    this.#handler?.onDown(reason);
  }

  onMessage(message: Message): void {
    if (message.payloadProtocolId !== this.#codec.payloadProtocolId) {
      // The RFCs define no answer. RSPLIB aborts, and a peer on the wrong port gains nothing from staying.
      this.#log('warn', 'wrong payload protocol identifier', {
        expected: this.#codec.payloadProtocolId,
        got: message.payloadProtocolId,
      });
      this.abort();
      return;
    }
    this.#take(this.#codec.decode(message.data));
  }

  #take(result: DecodeResult<M>): void {
    if (!result.ok) {
      this.#log('warn', 'undecodable message', { error: result.error.text, offset: result.error.offset });
      if (result.error.report) this.send(this.#codec.errorMessage([result.error.cause]));
      if (++this.#undecodable >= this.#options.maxUndecodableMessages) this.abort();
      return;
    }
    this.#profile = result.profile ?? this.#profile;
    if (result.report.length > 0) this.send(this.#codec.errorMessage(result.report));
    this.#handler?.onMessage(result.message);
  }

  /**
   * Engines limit what they send, so every message fits. If a limit is missing somewhere, an oversized message ends
   * only this association, not the process.
   */
  #encode(message: M): Uint8Array | undefined {
    try {
      return this.#codec.encode(message, this.profile);
    } catch (thrown) {
      if (!(thrown instanceof WireEncodeError)) throw thrown;
      this.#log('error', 'message cannot be encoded', { error: thrown.message });
      return undefined;
    }
  }

  get #bound(): Association {
    if (this.#association === undefined)
      throw new Error('codec channel: used before it was bound to an association');
    return this.#association;
  }

  #log(level: LogLevel, event: string, fields: Readonly<Record<string, unknown>>): void {
    this.#options.host.log(level, event, {
      protocol: this.#codec.protocol,
      peer: this.#bound.remote,
      ...fields,
    });
  }
}

/** Opens associations with `connect` and uses the codec's protocol on them. */
export function channelConnector<M>(
  connect: TransportPort['connect'],
  codec: MessageCodec<M>,
  options: CodecChannelOptions,
): ChannelConnector<M, M> {
  return (remote, handler) => {
    const channel = new CodecChannel(codec, options);
    channel.bind(connect(remote, channel), () => handler);
    return channel;
  };
}

/** Accepts associations for {@link TransportPort.listen} and uses the codec's protocol on them. */
export function associationAcceptor<M>(
  accept: ChannelAcceptor<M, M>,
  codec: MessageCodec<M>,
  options: CodecChannelOptions,
): (association: Association) => AssociationHandler {
  return (association) => {
    const channel = new CodecChannel(codec, options);
    channel.bind(association, accept);
    return channel;
  };
}
