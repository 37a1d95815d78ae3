import { PayloadProtocol } from '@rserpool/pool-engine';
import type { Message } from '@rserpool/pool-engine';
import { textBytes, textFromBytes } from '@rserpool/wire';
import type { MessageTransport } from '@rserpool/wire';

/** How messages are sent, whatever they say. */
export interface MessageShape {
  /** Default: 0. */
  readonly streamId?: number;
  /** Shorter texts are padded with spaces. Default: 0. */
  readonly sizeBytes?: number;
}

export function textMessage(text: string, { streamId = 0, sizeBytes = 0 }: MessageShape = {}): Message {
  return {
    payloadProtocolId: PayloadProtocol.unspecified,
    streamId,
    data: textBytes(text.padEnd(sizeBytes)),
  };
}

/** @param lineage names the session over all its elements, for a checker that follows it */
export function requestMessage(request: number, lineage: string, shape?: MessageShape): Message {
  return textMessage(`request ${request} of ${lineage}`, shape);
}

const form = /^(?:request|answer) (\d+)(?: of (\S+))?(?: |$)/;

/** What a request, an answer or a state says; the number is NaN where there is none. */
export function numbered(data: Uint8Array): { readonly number: number; readonly lineage: string } {
  const [, number = NaN, lineage = ''] = form.exec(textFromBytes(data) ?? '') ?? [];
  return { number: Number(number), lineage };
}

/** One end of a connection, for a person and for checkers. */
export function connectionName({ addresses, port }: MessageTransport): string {
  return `${addresses[0] ?? 'nowhere'}:${port}`;
}
