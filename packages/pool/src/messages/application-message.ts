import { messageOverheadBytes } from '@rserpool/pool-engine';
import type { Association, Message } from '@rserpool/pool-engine';
import { Inbox } from '@rserpool/runtime';
import type { GateVerdict } from '@rserpool/runtime';
import { copyMessageData } from '@rserpool/transport';
import { textFromBytes } from '@rserpool/wire';
import {
  plainObject,
  rejectUnknownOption,
  misplacedOption,
  wrongArgument,
} from '../options/check-options.ts';
import { ErrorCode, RSerPoolError } from '../rserpool-error.ts';

/** A message that was received. Messages keep their boundaries. */
export interface ApplicationMessage {
  /** The content. */
  readonly data: Uint8Array;
  /** SCTP payload protocol identifier, unsigned 32 bit; 0 when the sender set none. */
  readonly payloadProtocolId: number;
  /** Messages of one stream arrive in order. */
  readonly streamId: number;
  /** The data decoded as UTF-8. @throws RSerPoolError invalid-argument when it is not */
  text(): string;
}

/** How to send a message; few applications need this. */
export interface SendOptions {
  /** The SCTP payload protocol identifier, an unsigned 32-bit number that the receiver sees. 11 is reserved for ASAP. Default: 0. */
  readonly payloadProtocolId?: number;
  /** The stream: from 0 to 255 over SCTP, and to 65,535 over TCP. Messages of one stream arrive in order. Only over SCTP can they
   * overtake those of other streams. Default: 0. */
  readonly streamId?: number;
}

/** Messages that wait for an application to read them. With more, their association is paused until half of them are left. */
const incomingHighWater = 256;
/** The same for their bytes; a single message may be larger. */
const incomingHighWaterBytes = 1_048_576;

/** Received messages that the application has not read yet. `source` is paused while there are too many of them. */
export function incomingMessages(
  source: Pick<Association, 'pause' | 'resume'>,
  processingTimeoutMs?: number,
  gate?: (message: ApplicationMessage) => GateVerdict,
): Inbox<ApplicationMessage> {
  return new Inbox({
    costOf: ({ data }) => Math.max(1 / incomingHighWater, data.length / incomingHighWaterBytes),
    highWater: 1,
    source,
    processingTimeoutMs,
    gate,
  });
}

/**
 * As {@link incomingMessages}, for a client with commits. Its commits arrive behind the replies, which it may read only after its close.
 * @param extraBytesOf the memory that is kept beside a message until it is read
 */
export function incomingReplies(
  source: Pick<Association, 'pause' | 'resume'>,
  extraBytesOf: (data: Uint8Array) => number,
): Inbox<ApplicationMessage> {
  return new Inbox({
    costOf: ({ data }) => data.length + messageOverheadBytes + extraBytesOf(data),
    highWater: 16 * 1024 * 1024,
    source,
    processingTimeoutMs: undefined,
  });
}

/** Converts a message from an engine. */
export function applicationMessage({ data, payloadProtocolId, streamId }: Message): ApplicationMessage {
  return {
    data,
    payloadProtocolId,
    streamId,
    text: () => {
      const text = textFromBytes(data);
      if (text !== undefined) return text;
      throw new RSerPoolError(
        ErrorCode.invalidArgument,
        `message of ${data.length} bytes: expected UTF-8 text, got other bytes; read binary messages from 'data' instead of text()`,
      );
    },
  };
}

/** A received message may stand in for the options, to pass it on with its stream and protocol identifier. */
export const sendOptionNames = ['payloadProtocolId', 'streamId', 'data', 'text'];

/**
 * Checks only the names, since the engine checks the values.
 * @throws RSerPoolError invalid-argument
 */
export function checkSendOptions(options: unknown, known = sendOptionNames): void {
  plainObject(options, 'the options of send');
  for (const [name, value] of Object.entries(options as object)) {
    if (value === undefined || known.includes(name)) continue;
    if (name === 'signal')
      throw misplacedOption(
        name,
        "'send' cannot be aborted. To abort the whole session, give the signal to openSession",
      );
    rejectUnknownOption('send', name, known);
  }
}

/**
 * Copies a message for an engine. A text is sent as UTF-8.
 * @throws RSerPoolError invalid-argument
 */
export function outgoingMessage(data: Uint8Array | string, options: SendOptions, method = 'send'): Message {
  const bytes = copyMessageData(data);
  if (bytes === undefined || bytes.length === 0)
    throw wrongArgument(method, 'a non-empty string or Uint8Array', data);
  return {
    payloadProtocolId: options.payloadProtocolId ?? 0,
    streamId: options.streamId ?? 0,
    data: bytes,
  };
}
