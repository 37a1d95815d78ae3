import type { Note, CapturedPacket } from './captured-packet.ts';
import { type CaptureInput, maxBlockBytes } from './capture-input.ts';
import { dataView } from './captured-packet.ts';

const fileHeaderBytes = 24;
const packetHeaderBytes = 16;
/** The first word of a file, in the byte order of the machine that wrote it, determines the unit of its fractions of a second. */
const nanosecondsByMagic = new Map([
  [0xa1b2c3d4, 1000n],
  [0xa1b23c4d, 1n],
]);

/** Whether these are the first bytes of a classic pcap file. */
export function isPcap(start: Uint8Array): boolean {
  return byteOrder(start) !== undefined;
}

/** Reads a classic pcap file (draft-ietf-opsawg-pcap). */
export function* readPcap(input: CaptureInput, note: Note): Generator<CapturedPacket | undefined, void> {
  const fileHeader = yield* input.take(fileHeaderBytes);
  const order = byteOrder(fileHeader);
  if (order === undefined || fileHeader.length < fileHeaderBytes) {
    note('pcap file header truncated');
    return;
  }
  const { littleEndian, nanosecondsPerTick } = order;
  const linkType = dataView(fileHeader).getUint32(20, littleEndian) & 0xffff;
  for (let frame = 1; ; frame++) {
    const { offset } = input;
    const header = yield* input.take(packetHeaderBytes);
    if (header.length === 0) return;
    if (header.length < packetHeaderBytes) {
      note(`packet header at byte ${offset} truncated`, 'packet-header-truncated');
      return;
    }
    const view = dataView(header);
    const seconds = BigInt(view.getUint32(0, littleEndian));
    const ticks = BigInt(view.getUint32(4, littleEndian));
    const timeNs = seconds * 1_000_000_000n + ticks * nanosecondsPerTick;
    const capturedBytes = view.getUint32(8, littleEndian);
    if (capturedBytes > maxBlockBytes) {
      note(
        `packet at byte ${offset}: length ${capturedBytes} is wrong, the rest of the file is skipped`,
        'packet-length',
      );
      return;
    }
    const data = yield* input.take(capturedBytes);
    yield { frame, timeNs, linkType, data };
    if (data.length < capturedBytes) {
      note(
        `packet at byte ${offset} truncated: ${capturedBytes} bytes announced, ${data.length} left`,
        'packet-truncated',
      );
      return;
    }
  }
}

function byteOrder(start: Uint8Array): { littleEndian: boolean; nanosecondsPerTick: bigint } | undefined {
  if (start.length < 4) return undefined;
  for (const littleEndian of [true, false]) {
    const nanosecondsPerTick = nanosecondsByMagic.get(dataView(start).getUint32(0, littleEndian));
    if (nanosecondsPerTick !== undefined) return { littleEndian, nanosecondsPerTick };
  }
  return undefined;
}
