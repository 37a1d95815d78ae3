import { chunkHeaderBytes, commonHeaderBytes, paddedBytes } from './packet-layout.ts';

/** Castagnoli, reflected (RFC 9260 appendix A). */
const polynomial = 0x82f63b78;

const zeroChecksum = new DataView(new ArrayBuffer(4));
const extended = slicingBy16();

/** The CRC32c of the bytes from `start` (default 0) to before `end` (default the length): an unsigned 32-bit integer. */
export function crc32c(bytes: Uint8Array, start = 0, end: number = bytes.length): number {
  return ~extended(-1, viewOf(bytes), start, end) >>> 0;
}

/** The checksum of a packet of at least 12 bytes, whose checksum field counts as zero (RFC 9260 section 6.8). */
export function packetChecksum(view: DataView, start = 0, end: number = view.byteLength): number {
  const crc = extended(extended(-1, view, start, start + 8), zeroChecksum, 0, 4);
  return ~extended(crc, view, start + 12, end) >>> 0;
}

/** Where the first of several joined packets ends: after the first chunk at which its checksum is right. Without one, all is one packet. */
export function firstPacketBytes(view: DataView): number {
  const { byteLength } = view;
  let crc: number | undefined;
  for (let at = commonHeaderBytes; at + chunkHeaderBytes <= byteLength;) {
    const end = at + paddedBytes(view.getUint16(at + 2));
    if (end === at || end >= byteLength) break;
    crc = crc === undefined ? ~packetChecksum(view, 0, end) : extended(crc, view, at, end);
    if (~crc === view.getInt32(8, true)) return end;
    at = end;
  }
  return byteLength;
}

/**
 * Continues a checksum, reading words: four bytes cost as much as one. The table is local because bundlers turn a module's constants into
 * variables, which V8 loads and checks for each byte: that doubles the time.
 */
function slicingBy16(): (start: number, view: DataView, from: number, end: number) => number {
  const table = sliceTable();
  return (start, view, from, end) => {
    let crc = start;
    let at = from;
    for (const stop = end - 15; at < stop; at += 16) {
      const a = crc ^ view.getInt32(at, true);
      const b = view.getInt32(at + 4, true);
      const c = view.getInt32(at + 8, true);
      const d = view.getInt32(at + 12, true);
      crc =
        (table[0xf00 | (a & 0xff)] ?? 0) ^
        (table[0xe00 | ((a >>> 8) & 0xff)] ?? 0) ^
        (table[0xd00 | ((a >>> 16) & 0xff)] ?? 0) ^
        (table[0xc00 | (a >>> 24)] ?? 0) ^
        (table[0xb00 | (b & 0xff)] ?? 0) ^
        (table[0xa00 | ((b >>> 8) & 0xff)] ?? 0) ^
        (table[0x900 | ((b >>> 16) & 0xff)] ?? 0) ^
        (table[0x800 | (b >>> 24)] ?? 0) ^
        (table[0x700 | (c & 0xff)] ?? 0) ^
        (table[0x600 | ((c >>> 8) & 0xff)] ?? 0) ^
        (table[0x500 | ((c >>> 16) & 0xff)] ?? 0) ^
        (table[0x400 | (c >>> 24)] ?? 0) ^
        (table[0x300 | (d & 0xff)] ?? 0) ^
        (table[0x200 | ((d >>> 8) & 0xff)] ?? 0) ^
        (table[0x100 | ((d >>> 16) & 0xff)] ?? 0) ^
        (table[d >>> 24] ?? 0);
    }
    for (; at < end; at++) crc = (table[(crc ^ view.getUint8(at)) & 0xff] ?? 0) ^ (crc >>> 8);
    return crc;
  };
}

export function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

/** Entry 0xNbb says how the byte bb changes the checksum N bytes later. */
function sliceTable(): Int32Array {
  const table = new Int32Array(0x1000);
  for (let index = 0; index < table.length; index++) {
    let crc = table[index - 0x100] ?? index;
    for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? polynomial : 0);
    table[index] = crc;
  }
  return table;
}
