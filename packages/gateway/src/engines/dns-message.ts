// Encodes responses. dns-packet encodes each record, but cannot compress names or stop at a size.
import dns, { type Answer, type Question } from 'dns-packet';

export const headerBytes = 12;
/** What every client takes over UDP (RFC 1035 section 4.2.1). */
export const plainUdpBytes = 512;
const maxMessageBytes = 65_535;
/** A pointer has two set bits, and 14 for an offset (RFC 1035 section 4.1.4). */
const pointerFlag = 0xc000;
const maxOffset = 0x3fff;
/** In an SRV record, between its owner and its target: type, class, TTL, length, priority, weight and port. */
const beforeTargetBytes = 16;

/** When room is short, the last records of a section are left out first. */
interface DnsMessage {
  readonly id: number;
  readonly flags: number;
  readonly questions: Question[];
  readonly answers: readonly Answer[];
  readonly authorities: readonly Answer[];
  readonly additionals: readonly Answer[];
  /** Stays also in a truncated response (RFC 6891 section 7). */
  readonly edns: Answer | undefined;
}

/**
 * As much of a response as fits. An owner is a pointer to the question or to an SRV target. The targets themselves must not be
 * compressed (RFC 2782).
 */
export function encodeResponse(
  { id, flags, questions, answers, authorities, additionals, edns }: DnsMessage,
  roomBytes: number,
): { readonly bytes: Buffer; readonly isTruncated: boolean } {
  const head = dns.encode({ type: 'response', id, flags, questions });
  const tail = edns === undefined ? Buffer.alloc(0) : encodeRecord(edns);
  const offsets = new Map(questions.map(({ name }) => [name, headerBytes]));
  const parts = [head];
  let sizeBytes = head.length;

  /** Appends all of the records or none. */
  const append = (records: readonly Answer[]): boolean => {
    const encoded = records.map((record) => encodeRecord(record, offsets.get(record.name)));
    const addedBytes = encoded.reduce((sum, { length }) => sum + length, 0);
    if (sizeBytes + addedBytes + tail.length > roomBytes) return false;
    const [first] = records;
    const targetOffset = sizeBytes + 2 + beforeTargetBytes;
    if (first?.type === 'SRV' && offsets.has(first.name) && targetOffset <= maxOffset)
      offsets.set(first.data.target, targetOffset);
    parts.push(...encoded);
    sizeBytes += addedBytes;
    return true;
  };
  /** @returns how many records of these groups fit, up to the first group that does not */
  const fill = (groups: Iterable<readonly Answer[]>): number => {
    let count = 0;
    for (const group of groups) {
      if (!append(group)) break;
      count += group.length;
    }
    return count;
  };

  // HAProxy uses the SRV records of a truncated response, so those that fit are sent.
  const answerCount = fill(answers.map((record) => [record]));
  const authorityCount = answerCount === answers.length ? fill([authorities]) : 0;
  const isTruncated = answerCount + authorityCount < answers.length + authorities.length;
  // Leaving out additional records is no truncation (RFC 2181 section 9), but a part of a name's addresses would pass for all.
  const additionalCount = isTruncated
    ? 0
    : fill(fitUncompressed(byOwner(additionals), maxMessageBytes - sizeBytes - tail.length));
  if (isTruncated) head.writeUInt16BE(head.readUInt16BE(2) | dns.TRUNCATED_RESPONSE, 2);
  head.writeUInt16BE(answerCount, 6);
  head.writeUInt16BE(authorityCount, 8);
  head.writeUInt16BE(additionalCount + (edns === undefined ? 0 : 1), 10);
  return { bytes: Buffer.concat([...parts, tail]), isTruncated };
}

/** @param ownerOffset where the message already has the record's name */
function encodeRecord(record: Answer, ownerOffset?: number): Buffer {
  if (ownerOffset === undefined) return dns.encode({ answers: [record] }).subarray(headerBytes);
  // The root's name has one byte. With the last byte of the header, that is the room for a pointer.
  const bytes = dns.encode({ answers: [{ ...record, name: '.' }] }).subarray(headerBytes - 1);
  bytes.writeUInt16BE(pointerFlag | ownerOffset);
  return bytes;
}

/** Node's resolver, c-ares, rejects a whole response that fits into a message only with the pointers to its SRV targets. */
function* fitUncompressed(
  groups: Iterable<readonly Answer[]>,
  roomBytes: number,
): Iterable<readonly Answer[]> {
  let sizeBytes = 0;
  for (const group of groups) {
    sizeBytes += dns.encodingLength({ answers: [...group] }) - headerBytes;
    if (sizeBytes > roomBytes) return;
    yield group;
  }
}

function byOwner(records: readonly Answer[]): Iterable<readonly Answer[]> {
  const groups = new Map<string, Answer[]>();
  for (const record of records) groups.set(record.name, [...(groups.get(record.name) ?? []), record]);
  return groups.values();
}
