import type { OutgoingMessage, ReceivedMessage } from '../association/message.ts';

const utf8 = new TextDecoder('utf-8', { ignoreBOM: true });

export type SendOptions = Omit<OutgoingMessage, 'data'>;

/** A user message that has arrived, with its boundaries. */
export class SocketMessage implements ReceivedMessage {
  readonly data: Uint8Array;
  /** Messages of one stream arrive in order, except unordered ones. */
  readonly streamId: number;
  /** Payload protocol identifier, set by the sender's application; 0 if it sets none. */
  readonly payloadProtocolId: number;
  readonly unordered: boolean;

  constructor({ data, streamId, payloadProtocolId, unordered }: ReceivedMessage) {
    this.data = data;
    this.streamId = streamId;
    this.payloadProtocolId = payloadProtocolId;
    this.unordered = unordered;
  }

  /** Decodes the data as UTF-8. Invalid bytes become U+FFFD. */
  text(): string {
    return utf8.decode(this.data);
  }
}
