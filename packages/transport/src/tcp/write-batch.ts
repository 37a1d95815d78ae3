import type { Message } from '@rserpool/pool-engine';
import { ackSizeBytes, dataHeaderSizeBytes, writeAck, writeDataHeader } from '@rserpool/wire';

/** Messages up to this size are copied into one buffer with their headers. Larger ones are written without copying. */
const maxCopiedBytes = 16 * 1024;

/** The frames of one write, in their order. */
export interface Batch {
  readonly before: readonly Uint8Array[];
  /** Undefined for no ACK frame. */
  readonly ackCount: number | undefined;
  readonly messages: readonly Message[];
  /** Asks the peer to acknowledge the last message at once. */
  readonly ackNow: boolean;
  readonly after: readonly Uint8Array[];
}

/** Small buffers are parts of Node's pool, so one view serves many of them. Creating one costs more than writing the frames. */
let view: DataView = new DataView(new ArrayBuffer(0));

/** Encodes frames into few pieces. It copies small messages into one buffer, so that many of them need only one write. */
export function batchFrames(batch: Batch): Uint8Array[] {
  const { before, ackCount, messages, ackNow, after } = batch;
  const buffer = Buffer.allocUnsafe(copiedBytes(batch));
  const { buffer: memory, byteOffset } = buffer;
  if (view.buffer !== memory) view = new DataView(memory);
  const pieces: Uint8Array[] = [];
  let pieceStart = 0;
  let at = 0;
  for (const frame of before) at = copy(frame, buffer, at);
  if (ackCount !== undefined) {
    writeAck(view, byteOffset + at, ackCount);
    at += ackSizeBytes;
  }
  let left = messages.length;
  for (const message of messages) {
    left -= 1;
    writeDataHeader(view, byteOffset + at, message, ackNow && left === 0);
    at += dataHeaderSizeBytes;
    if (message.data.length <= maxCopiedBytes) {
      at = copy(message.data, buffer, at);
      continue;
    }
    pieces.push(buffer.subarray(pieceStart, at), message.data);
    pieceStart = at;
  }
  for (const frame of after) at = copy(frame, buffer, at);
  if (pieceStart === 0) return [buffer];
  if (at > pieceStart) pieces.push(buffer.subarray(pieceStart, at));
  return pieces;
}

/** @returns where the copy ends */
function copy(bytes: Uint8Array, target: Uint8Array, at: number): number {
  target.set(bytes, at);
  return at + bytes.length;
}

function copiedBytes({ before, ackCount, messages, after }: Batch): number {
  let sizeBytes = ackCount === undefined ? 0 : ackSizeBytes;
  for (const frame of before) sizeBytes += frame.length;
  for (const frame of after) sizeBytes += frame.length;
  for (const { data } of messages) {
    sizeBytes += dataHeaderSizeBytes + (data.length <= maxCopiedBytes ? data.length : 0);
  }
  return sizeBytes;
}
