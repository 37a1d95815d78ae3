import { SctpError } from '../sctp-error.ts';
import type { OutgoingMessage } from './message.ts';

/** @throws SctpError message-empty, message-too-large, stream-out-of-range, invalid-argument */
export function checkOutgoing(
  { data, streamId = 0, payloadProtocolId = 0 }: OutgoingMessage,
  maxSentMessageBytes: number,
  streams: number,
): void {
  if (data.BYTES_PER_ELEMENT !== 1 && !Array.isArray(data))
    throw new SctpError('invalid-argument', 'send: expected a Uint8Array as data');
  if (!fits32Bits(payloadProtocolId)) {
    const problem = `send: expected a 32-bit integer as payloadProtocolId, got ${payloadProtocolId}`;
    throw new SctpError('invalid-argument', problem);
  }
  if (data.length === 0) throw new SctpError('message-empty', 'send: expected at least 1 byte, got 0');
  if (data.length > maxSentMessageBytes) {
    const problem = `send: expected at most ${maxSentMessageBytes} bytes, got ${data.length}`;
    throw new SctpError('message-too-large', problem);
  }
  checkStream('send', streamId, streams);
}

/** Negative numbers fit too, because JavaScript's bit operators produce them. */
function fits32Bits(value: number): boolean {
  return value % 1 === 0 && value >= -(2 ** 31) && value < 2 ** 32;
}

/** @throws SctpError stream-out-of-range */
export function checkStream(call: string, streamId: number, streams: number): void {
  if (Number.isInteger(streamId) && streamId >= 0 && streamId < streams) return;
  const problem = `${call}: expected a stream from 0 to ${streams - 1}, got ${streamId}`;
  throw new SctpError('stream-out-of-range', problem);
}
