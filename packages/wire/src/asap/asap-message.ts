import type { Profile } from '../deviations.ts';
import { type DecodeOptions, MessageCodec } from '../message-header.ts';
import type { MessageOf } from '../message-header.ts';
import type { DecodeResult } from '../wire-error.ts';
import { readAsapError, writeAsapError } from './asap-error.ts';
import { readBusinessCard, writeBusinessCard } from './business-card.ts';
import { readCookie, readCookieEcho, writeCookie, writeCookieEcho } from './cookie.ts';
import {
  readDeregistration,
  readDeregistrationResponse,
  writeDeregistration,
  writeDeregistrationResponse,
} from './deregistration.ts';
import {
  readEndpointKeepAlive,
  readEndpointKeepAliveAck,
  writeEndpointKeepAlive,
  writeEndpointKeepAliveAck,
} from './endpoint-keep-alive.ts';
import { readEndpointUnreachable, writeEndpointUnreachable } from './endpoint-unreachable.ts';
import {
  readHandleResolution,
  readHandleResolutionResponse,
  writeHandleResolution,
  writeHandleResolutionResponse,
} from './handle-resolution.ts';
import {
  readRegistration,
  readRegistrationResponse,
  writeRegistration,
  writeRegistrationResponse,
} from './registration.ts';
import { readServerAnnounce, writeServerAnnounce } from './server-announce.ts';

/** ASAP messages (RFC 5352 section 2.2). */
export const asapMessages = {
  registration: { code: 0x01, read: readRegistration, write: writeRegistration },
  deregistration: { code: 0x02, read: readDeregistration, write: writeDeregistration },
  'registration-response': { code: 0x03, read: readRegistrationResponse, write: writeRegistrationResponse },
  'deregistration-response': {
    code: 0x04,
    read: readDeregistrationResponse,
    write: writeDeregistrationResponse,
  },
  'handle-resolution': { code: 0x05, read: readHandleResolution, write: writeHandleResolution },
  'handle-resolution-response': {
    code: 0x06,
    read: readHandleResolutionResponse,
    write: writeHandleResolutionResponse,
  },
  'endpoint-keep-alive': { code: 0x07, read: readEndpointKeepAlive, write: writeEndpointKeepAlive },
  'endpoint-keep-alive-ack': { code: 0x08, read: readEndpointKeepAliveAck, write: writeEndpointKeepAliveAck },
  'endpoint-unreachable': { code: 0x09, read: readEndpointUnreachable, write: writeEndpointUnreachable },
  'server-announce': { code: 0x0a, read: readServerAnnounce, write: writeServerAnnounce },
  cookie: { code: 0x0b, read: readCookie, write: writeCookie },
  'cookie-echo': { code: 0x0c, read: readCookieEcho, write: writeCookieEcho },
  'business-card': { code: 0x0d, read: readBusinessCard, write: writeBusinessCard },
  error: { code: 0x0e, read: readAsapError, write: writeAsapError },
};

/** Any ASAP message. */
export type AsapMessage = MessageOf<typeof asapMessages>;

const codec = new MessageCodec<AsapMessage>(asapMessages);

/** Decodes one ASAP message. Never throws. */
export function decodeAsap(data: Uint8Array, options?: DecodeOptions): DecodeResult<AsapMessage> {
  return codec.decode(data, options);
}

/**
 * Encodes one ASAP message with its padding.
 * @param profile the receiver's message format; undefined if it is not known yet
 * @throws WireEncodeError
 */
export function encodeAsap(message: AsapMessage, profile: Profile | undefined): Uint8Array {
  return codec.encode(message, profile);
}
