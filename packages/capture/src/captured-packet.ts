/** A packet of a capture file. */
export interface CapturedPacket {
  /** Number of the packet in the file, from 1, as in Wireshark. */
  readonly frame: number;
  /** Nanoseconds since 1970-01-01 UTC; undefined if the file has no time. */
  readonly timeNs: bigint | undefined;
  /** LINKTYPE_ number (https://www.tcpdump.org/linktypes.html). */
  readonly linkType: number;
  /** The captured bytes, beginning with the link layer header. Copy them to keep them, because this is a view into the input. */
  readonly data: Uint8Array;
}

/** Describes a part of a capture that was unreadable or skipped. */
export interface CaptureNote {
  /** Number of the packet, as in {@link CapturedPacket}; undefined if the note is about the file. */
  readonly frame: number | undefined;
  readonly text: string;
  /** The same for notes that differ only in their numbers. A capture can cause millions of notes, but few kinds. */
  readonly kind: string;
}

/** Adds a note about the file or one of its packets. @param kind is needed if the text has numbers that vary */
export type Note = (text: string, kind?: string) => void;

/** For reading numbers in either byte order. It throws for an offset out of range, so check lengths first. */
export function dataView(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}
