import { ByteWriter } from '../bytes/byte-writer.ts';
import { textFieldBytes } from '../text.ts';
import {
  ackNowFlag,
  FrameType,
  framingMagic,
  framingVersion,
  helloSizeBytes,
  maxAbortTextBytes,
  readsWhilePausedFlag,
  repeatsHandshakeFlag,
} from './frame.ts';
import type { ControlFrame, FramedMessage } from './frame.ts';

const ppidSizeBytes = 4;

/** Encodes any frame except DATA. */
export function encodeControlFrame(frame: ControlFrame): Uint8Array {
  const writer = new ByteWriter(helloSizeBytes);
  switch (frame.type) {
    case 'hello':
      for (const byte of framingMagic) writer.u8(byte);
      writer.u8(framingVersion);
      writer.u8(
        (frame.readsWhilePaused === true ? readsWhilePausedFlag : 0) |
          (frame.repeatsHandshake === true ? repeatsHandshakeFlag : 0),
      );
      writer.u16(helloSizeBytes);
      writer.u32(frame.maxMessageBytes);
      writer.u32(frame.heartbeatTimeoutMs);
      break;
    case 'ack':
      writeHeader(writer, FrameType.ack, 4);
      writer.u32(frame.count);
      break;
    case 'heartbeat':
    case 'heartbeat-ack':
      writeHeader(writer, frame.type === 'heartbeat' ? FrameType.heartbeat : FrameType.heartbeatAck, 8);
      writer.u32(frame.count);
      writer.u32(frame.token);
      break;
    case 'close':
      writeHeader(writer, FrameType.close, 4);
      writer.u32(frame.count);
      break;
    case 'abort': {
      const text = textFieldBytes(frame.text, maxAbortTextBytes);
      writeHeader(writer, FrameType.abort, text.length);
      writer.bytes(text);
      break;
    }
    case 'handshake':
      writeHeader(writer, FrameType.handshake, frame.data.length, frame.round);
      writer.bytes(frame.data);
      break;
  }
  return writer.finish();
}

/**
 * Writes the header of a DATA frame. The message's bytes follow it and are written separately. So many small messages
 * can share a buffer, and a large message need not be copied.
 * @param target has room for dataHeaderSizeBytes from `offset` on
 */
export function writeDataHeader(
  target: DataView,
  offset: number,
  message: FramedMessage,
  ackNow: boolean,
): void {
  target.setUint8(offset, FrameType.data);
  target.setUint8(offset + 1, ackNow ? ackNowFlag : 0);
  target.setUint16(offset + 2, message.streamId);
  target.setUint32(offset + 4, ppidSizeBytes + message.data.length);
  target.setUint32(offset + 8, message.payloadProtocolId);
}

export const ackSizeBytes = 12;

/** Writes an ACK frame in place, since one goes with nearly every message. */
export function writeAck(target: DataView, offset: number, count: number): void {
  target.setUint32(offset, FrameType.ack << 24);
  target.setUint32(offset + 4, 4);
  target.setUint32(offset + 8, count);
}

function writeHeader(writer: ByteWriter, type: number, lengthBytes: number, streamId = 0): void {
  writer.u8(type);
  writer.u8(0);
  writer.u16(streamId);
  writer.u32(lengthBytes);
}
