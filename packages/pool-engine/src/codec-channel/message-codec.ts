import type {
  AsapMessage,
  DecodeOptions,
  DecodeResult,
  EnrpMessage,
  ErrorCause,
  Profile,
} from '@rserpool/wire';
import { decodeAsap, decodeEnrp, encodeAsap, encodeEnrp } from '@rserpool/wire';
import { PayloadProtocol } from '../port/association.ts';

/** What a {@link CodecChannel} needs to know about a protocol. */
export interface MessageCodec<M> {
  /** Name for logs. */
  readonly protocol: 'asap' | 'enrp';
  readonly payloadProtocolId: number;
  decode(data: Uint8Array, options?: DecodeOptions): DecodeResult<M>;
  /** @param profile the peer's message format; undefined until it is known */
  encode(message: M, profile: Profile | undefined): Uint8Array;
  /**
   * The protocol's error message: tells the peer which part of its message was not accepted (RFC 5352 section 2.2.14,
   * RFC 5353 section 3.7).
   */
  errorMessage(causes: readonly ErrorCause[]): M;
}

export const asapCodec: MessageCodec<AsapMessage> = {
  protocol: 'asap',
  payloadProtocolId: PayloadProtocol.asap,
  decode: decodeAsap,
  encode: encodeAsap,
  errorMessage: (causes) => ({ type: 'error', causes }),
};

/** ENRP's error message names its sender, so every registrar has a codec of its own. */
export function enrpCodec(registrarId: number): MessageCodec<EnrpMessage> {
  return {
    protocol: 'enrp',
    payloadProtocolId: PayloadProtocol.enrp,
    decode: decodeFromPeer,
    encode: encodesOnce(encodeEnrp),
    errorMessage: (causes) => ({ type: 'error', senderId: registrarId, receiverId: 0, causes }),
  };
}

/**
 * Detects RSPLIB's registrars. Their messages look like the RFC's until they send something about elements, but they
 * need our updates in their own format before that. They differ by not naming their ASAP transports, which our
 * registrars do in each presence on an association.
 */
function decodeFromPeer(data: Uint8Array, options?: DecodeOptions): DecodeResult<EnrpMessage> {
  const result = decodeEnrp(data, options);
  if (!result.ok || result.message.type !== 'presence') return result;
  return { ...result, profile: result.message.asapTransports === undefined ? 'rsplib' : 'rfc' };
}

/** Encodes a message only once when it is sent to many peers in a row, as a registrar's updates are. */
function encodesOnce<M>(encode: MessageCodec<M>['encode']): MessageCodec<M>['encode'] {
  let last:
    { readonly message: M; readonly profile: Profile | undefined; readonly data: Uint8Array } | undefined;
  return (message, profile) => {
    if (last?.message !== message || last.profile !== profile)
      last = { message, profile, data: encode(message, profile) };
    return last.data;
  };
}
