import type { Profile } from '../deviations.ts';
import { type DecodeOptions, MessageCodec } from '../message-header.ts';
import type { MessageOf } from '../message-header.ts';
import type { DecodeResult } from '../wire-error.ts';
import { readDrainRequest, writeDrainRequest } from './drain-request.ts';
import { readEnrpError, writeEnrpError } from './enrp-error.ts';
import {
  readHandleTableRequest,
  readHandleTableResponse,
  writeHandleTableRequest,
  writeHandleTableResponse,
} from './handle-table.ts';
import { readHandleUpdate, writeHandleUpdate } from './handle-update.ts';
import { readListRequest, readListResponse, writeListRequest, writeListResponse } from './list.ts';
import { readPresence, writePresence } from './presence.ts';
import { takeoverReader, writeTakeover } from './takeover.ts';

/** ENRP messages (RFC 5353 section 2). */
export const enrpMessages = {
  presence: { code: 0x01, read: readPresence, write: writePresence },
  'handle-table-request': { code: 0x02, read: readHandleTableRequest, write: writeHandleTableRequest },
  'handle-table-response': { code: 0x03, read: readHandleTableResponse, write: writeHandleTableResponse },
  'handle-update': { code: 0x04, read: readHandleUpdate, write: writeHandleUpdate },
  'list-request': { code: 0x05, read: readListRequest, write: writeListRequest },
  'list-response': { code: 0x06, read: readListResponse, write: writeListResponse },
  'init-takeover': { code: 0x07, read: takeoverReader('init-takeover'), write: writeTakeover },
  'init-takeover-ack': { code: 0x08, read: takeoverReader('init-takeover-ack'), write: writeTakeover },
  'takeover-server': { code: 0x09, read: takeoverReader('takeover-server'), write: writeTakeover },
  error: { code: 0x0a, read: readEnrpError, write: writeEnrpError },
  'drain-request': { code: 0x70, read: readDrainRequest, write: writeDrainRequest },
};

/** Any ENRP message. */
export type EnrpMessage = MessageOf<typeof enrpMessages>;

const codec = new MessageCodec<EnrpMessage>(enrpMessages);

/** Decodes one ENRP message. Never throws. */
export function decodeEnrp(data: Uint8Array, options?: DecodeOptions): DecodeResult<EnrpMessage> {
  return codec.decode(data, options);
}

/**
 * Encodes one ENRP message with its padding.
 * @param profile the receiver's message format; undefined if it is not known yet
 * @throws WireEncodeError
 */
export function encodeEnrp(message: EnrpMessage, profile: Profile | undefined): Uint8Array {
  return codec.encode(message, profile);
}
