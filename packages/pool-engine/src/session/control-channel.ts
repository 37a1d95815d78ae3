import type { AsapMessage, ErrorCause, Profile } from '@rserpool/wire';
import { decodeAsap, encodeAsap } from '@rserpool/wire';
import { PayloadProtocol } from '../port/association.ts';
import type { Association, Message } from '../port/association.ts';
import type { Host } from '../port/host.ts';
import { TransportError } from '../port/transport-error.ts';
import { RateLimit } from '../structures/rate-limit.ts';

/** Average rate at which senseless control messages are answered or ignored; a peer that sends more is aborted. */
const maxBadMessagesPerSecond = 1;
/** Senseless control messages that a peer may send at once, above that average rate. */
const maxBadMessagesAtOnce = 16;

type Sender = Pick<Association, 'send' | 'remote'>;

export interface ControlChannelOptions {
  readonly host: Host;
  /** Message format for a peer whose own format is not known yet. */
  readonly profile: Profile;
  /** Messages of any kind that the peer may send per second, and at once. Default: no limit. */
  readonly maxMessagesPerSecond?: number;
}

export interface ControlChannelHandler {
  onControlMessage(message: AsapMessage): void;
  /** Called after the error message that the RFC requires has been sent. */
  onUndecodable(data: Uint8Array): void;
  /** The peer has exceeded a rate limit. */
  onFlood(): void;
}

/**
 * Applications cannot use ASAP's payload protocol identifier, because its messages belong to the control channel (RFC
 * 5352 section 5).
 * @throws TransportError invalid-argument
 */
export function checkIsNotControl({ payloadProtocolId }: Message): void {
  if (payloadProtocolId !== PayloadProtocol.asap) return;
  throw new TransportError(
    'invalid-argument',
    'payloadProtocolId: 11 is reserved for ASAP; use another number',
  );
}

/**
 * The ASAP messages between a pool user and a pool element. They have ASAP's payload protocol identifier and share the
 * association with the application's messages (RFC 5352 section 5).
 */
export class ControlChannel {
  readonly #association: Sender;
  readonly #handler: ControlChannelHandler;
  readonly #host: Host;
  readonly #allLimit: RateLimit | undefined;
  readonly #badLimit: RateLimit;
  #profile: Profile;
  #isNextFree = false;
  /** Further messages that the peer may send beyond the rate limit, at any time. */
  #creditCount = 0;

  constructor(association: Sender, handler: ControlChannelHandler, options: ControlChannelOptions) {
    this.#association = association;
    this.#handler = handler;
    this.#host = options.host;
    this.#profile = options.profile;
    const rate = options.maxMessagesPerSecond;
    this.#allLimit = rate === undefined ? undefined : new RateLimit(options.host, rate, rate);
    this.#badLimit = new RateLimit(options.host, maxBadMessagesPerSecond, maxBadMessagesAtOnce);
  }

  /** Sends a message on stream 0, where those of other streams can overtake it. */
  send(message: AsapMessage): void {
    this.#association.send(this.encode(message));
  }

  encode(message: AsapMessage): Message {
    return { payloadProtocolId: PayloadProtocol.asap, streamId: 0, data: encodeAsap(message, this.#profile) };
  }

  /** Each application message allows one control message beyond the rate limit, since the next one may have other terms. */
  onApplicationMessage(): void {
    this.#isNextFree = true;
  }

  /** Takes the last message out of the rate limit. */
  refund(): void {
    this.#creditCount++;
  }

  /** Handles a message with ASAP's payload protocol identifier. */
  receive({ data }: Message): void {
    const isFree = this.#isNextFree;
    this.#isNextFree = false;
    if (!isFree && this.#creditCount > 0) this.#creditCount--;
    else if (!isFree && this.#allLimit?.take() === false) {
      this.#flooded('control messages');
      return;
    }
    const result = decodeAsap(data);
    if (!result.ok) {
      this.#log('undecodable control message', { error: result.error.text, offset: result.error.offset });
      if (!this.#countBadMessage()) return;
      if (result.error.report) this.#sendError([result.error.cause]);
      this.#handler.onUndecodable(data);
      return;
    }
    if (result.profile !== undefined) this.#profile = result.profile;
    if (result.report.length > 0) {
      if (!this.#countBadMessage()) return;
      this.#sendError(result.report);
    }
    this.#handler.onControlMessage(result.message);
  }

  /** Logs and counts a message that its sender should not have sent. */
  ignore(message: AsapMessage): void {
    this.#log('unexpected control message', { type: message.type });
    this.#countBadMessage();
  }

  #countBadMessage(): boolean {
    const taken = this.#badLimit.take();
    if (!taken) this.#flooded('bad control messages');
    return taken;
  }

  #flooded(what: string): void {
    this.#log(`too many ${what}`, {});
    this.#handler.onFlood();
  }

  #sendError(causes: readonly ErrorCause[]): void {
    this.send({ type: 'error', causes });
  }

  #log(event: string, fields: Readonly<Record<string, unknown>>): void {
    this.#host.log('warn', event, { peer: this.#association.remote, ...fields });
  }
}
