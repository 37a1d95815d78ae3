import type { Note, CapturedPacket } from './captured-packet.ts';
import { dataView } from './captured-packet.ts';
import { type CaptureInput, maxBlockBytes } from './capture-input.ts';

/** An interface of a section. */
interface CaptureInterface {
  readonly linkType: number;
  /** Packets are truncated to this length; 0 means no limit. */
  readonly snapLengthBytes: number;
  readonly ticksPerSecond: bigint;
  readonly offsetSeconds: bigint;
}

const OptionCode = { end: 0, timeResolution: 9, timeOffset: 14 } as const;
const microseconds = 6;

/** Reads a pcapng file (draft-ietf-opsawg-pcapng): enhanced and simple packet blocks of all its sections. */
export function* readPcapng(input: CaptureInput, note: Note): Generator<CapturedPacket | undefined, void> {
  let interfaces: CaptureInterface[] = [];
  let frame = 0;
  for (const block of readBlocks(input, note)) {
    if (block === undefined) {
      yield undefined;
    } else if (block.type === BlockType.section) {
      interfaces = [];
    } else if (block.type === BlockType.interface) {
      interfaces.push(readInterface(block, note));
    } else if (block.type === BlockType.obsoletePacket) {
      frame++;
      note(`obsolete packet block at byte ${block.offset} skipped`, 'obsolete-block');
    } else if (block.type === BlockType.enhancedPacket || block.type === BlockType.simplePacket) {
      frame++;
      const read = block.type === BlockType.enhancedPacket ? readEnhancedPacket : readSimplePacket;
      const packet = read(block, interfaces, frame);
      if (packet === undefined)
        note(`packet block at byte ${block.offset} truncated or without an interface`, 'packet-block');
      else yield packet;
    }
  }
}

function readInterface(block: Block, note: Note): CaptureInterface {
  const { littleEndian, offset } = block;
  const body = dataView(block.body);
  if (body.byteLength < 8) {
    note(`interface block at byte ${offset} truncated`, 'interface-block');
    return { linkType: -1, snapLengthBytes: 0, ticksPerSecond: 1n, offsetSeconds: 0n };
  }
  let resolution = microseconds;
  let offsetSeconds = 0n;
  let position = 8;
  while (position + 4 <= body.byteLength) {
    const code = body.getUint16(position, littleEndian);
    const length = body.getUint16(position + 2, littleEndian);
    const value = position + 4;
    if (code === OptionCode.end || value + length > body.byteLength) break;
    if (code === OptionCode.timeResolution && length === 1) resolution = body.getUint8(value);
    if (code === OptionCode.timeOffset && length === 8) offsetSeconds = body.getBigInt64(value, littleEndian);
    position = value + length + (-length & 3);
  }
  return {
    linkType: body.getUint16(0, littleEndian),
    snapLengthBytes: body.getUint32(4, littleEndian),
    // If the highest bit is set, this is a negative power of 2, and otherwise of 10.
    ticksPerSecond: (resolution & 0x80 ? 2n : 10n) ** BigInt(resolution & 0x7f),
    offsetSeconds,
  };
}

function readEnhancedPacket(
  block: Block,
  interfaces: readonly CaptureInterface[],
  frame: number,
): CapturedPacket | undefined {
  const { littleEndian } = block;
  const body = dataView(block.body);
  if (body.byteLength < 20) return undefined;
  const captureInterface = interfaces[body.getUint32(0, littleEndian)];
  const capturedBytes = body.getUint32(12, littleEndian);
  if (captureInterface === undefined || 20 + capturedBytes > body.byteLength) return undefined;
  const ticks = (BigInt(body.getUint32(4, littleEndian)) << 32n) | BigInt(body.getUint32(8, littleEndian));
  const { linkType, ticksPerSecond, offsetSeconds } = captureInterface;
  const timeNs = (ticks * 1_000_000_000n) / ticksPerSecond + offsetSeconds * 1_000_000_000n;
  return { frame, timeNs, linkType, data: block.body.subarray(20, 20 + capturedBytes) };
}

/** A simple packet belongs to the first interface, has no time, and contains only its length before truncation. */
function readSimplePacket(
  block: Block,
  interfaces: readonly CaptureInterface[],
  frame: number,
): CapturedPacket | undefined {
  const { littleEndian } = block;
  const body = dataView(block.body);
  const captureInterface = interfaces[0];
  if (body.byteLength < 4 || captureInterface === undefined) return undefined;
  const { linkType, snapLengthBytes } = captureInterface;
  const originalBytes = body.getUint32(0, littleEndian);
  const capturedBytes = snapLengthBytes === 0 ? originalBytes : Math.min(originalBytes, snapLengthBytes);
  if (4 + capturedBytes > body.byteLength) return undefined;
  return { frame, timeNs: undefined, linkType, data: block.body.subarray(4, 4 + capturedBytes) };
}

export const BlockType = {
  section: 0x0a0d0d0a, // the same in both byte orders
  interface: 1,
  obsoletePacket: 2,
  simplePacket: 3,
  names: 4,
  enhancedPacket: 6,
} as const;

const byteOrderMagic = 0x1a2b3c4d;
/** A block has its type and length before the body, and its length again after it. */
const blockOverheadBytes = 12;

/** One block of a pcapng file. */
export interface Block {
  readonly type: number;
  /** Position in the file. */
  readonly offset: number;
  /** The byte order of the block's section. */
  readonly littleEndian: boolean;
  readonly body: Uint8Array;
}

/** Whether these are the first bytes of a pcapng file. */
export function isPcapng(start: Uint8Array): boolean {
  return start.length >= 4 && dataView(start).getUint32(0) === BlockType.section;
}

/** Reads the blocks of a pcapng file (draft-ietf-opsawg-pcapng section 3.1) up to the first invalid one. */
export function* readBlocks(input: CaptureInput, note: Note): Generator<Block | undefined, void> {
  let littleEndian = true;
  for (;;) {
    const { offset } = input;
    const start = yield* input.peek(blockOverheadBytes);
    if (start.length === 0) return;
    if (start.length < blockOverheadBytes) {
      note(`block at byte ${offset} truncated`, 'block-header-truncated');
      return;
    }
    const view = dataView(start);
    const type = view.getUint32(0, littleEndian);
    if (type === BlockType.section) {
      const order = sectionByteOrder(view);
      if (order === undefined) {
        note(`section at byte ${offset} has an unknown byte order`, 'byte-order');
        return;
      }
      littleEndian = order;
    }
    const length = view.getUint32(4, littleEndian);
    if (length < blockOverheadBytes || length % 4 !== 0 || length > maxBlockBytes) {
      note(
        `block at byte ${offset}: length ${length} is wrong, the rest of the file is skipped`,
        'block-length',
      );
      return;
    }
    const bytes = yield* input.take(length);
    if (bytes.length < length) {
      note(
        `block at byte ${offset} truncated: ${length} bytes announced, ${bytes.length} left`,
        'block-truncated',
      );
      return;
    }
    yield { type, offset, littleEndian, body: bytes.subarray(8, -4) };
  }
}

function sectionByteOrder(view: DataView): boolean | undefined {
  if (view.getUint32(8, true) === byteOrderMagic) return true;
  if (view.getUint32(8, false) === byteOrderMagic) return false;
  return undefined;
}
