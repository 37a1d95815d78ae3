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
  const ofWord = (word: number, slices: number): number => {
    const first =
      (table[slices | 0x300 | (word & 0xff)] ?? 0) ^ (table[slices | 0x200 | ((word >>> 8) & 0xff)] ?? 0);
    const last = (table[slices | 0x100 | ((word >>> 16) & 0xff)] ?? 0) ^ (table[slices | (word >>> 24)] ?? 0);
    return first ^ last;
  };
  return (start, view, from, end) => {
    let crc = start;
    let at = from;
    for (const stop = end - 15; at < stop; at += 16) {
      // The word that depends on the last result comes last, so that the processor can work on the others meanwhile.
      crc =
        ofWord(view.getInt32(at + 12, true), 0x000) ^
        ofWord(view.getInt32(at + 8, true), 0x400) ^
        ofWord(view.getInt32(at + 4, true), 0x800) ^
        ofWord(crc ^ view.getInt32(at, true), 0xc00);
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
