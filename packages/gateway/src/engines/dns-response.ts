import dns, { type DecodedPacket, type OptAnswer, type Question } from 'dns-packet';
import { encodeResponse, headerBytes, plainUdpBytes } from './dns-message.ts';
import type { Zone, ZoneAnswer } from './zone.ts';

const responseCodes = {
  NOERROR: 0,
  FORMERR: 1,
  SERVFAIL: 2,
  NXDOMAIN: 3,
  NOTIMP: 4,
  REFUSED: 5,
  BADVERS: 16,
};
type Content = Omit<ZoneAnswer, 'code'> & { readonly code: keyof typeof responseCodes };

const responseFlag = 0x8000;
const opcodeMask = 0x7800;
/** Largest responses. 1,232 bytes cross any IPv6 path in one piece; HAProxy's manual advises against more than 8,192. */
const maxBytes = { udp: 1_232, 'large-udp': 8_192, tcp: 65_535 };

export type DnsCarrier = keyof typeof maxBytes;

export interface DnsResponse {
  readonly code: string;
  readonly bytes: Buffer;
  /** The question, if some records of its answer did not fit. */
  readonly truncated: Question | undefined;
  /** Call this if the response is truncated. */
  readonly rotate: ZoneAnswer['rotate'];
}

/**
 * The response to a DNS message; undefined if it is no query, since answering responses makes loops.
 * @param flow names the client's socket
 */
export function dnsResponse(
  zone: Zone,
  message: Buffer,
  carrier: DnsCarrier,
  flow?: string,
): DnsResponse | undefined {
  if (message.length < headerBytes) return undefined;
  const queryFlags = message.readUInt16BE(2);
  if ((queryFlags & responseFlag) !== 0) return undefined;
  const query = decodeQuery(message);
  const edns = query?.additionals?.find((record) => record.type === 'OPT');
  const content = contentOf(zone, queryFlags, query, edns, flow);
  const { code, answers = [], authorities = [], additionals = [] } = content;
  const authority = code === 'NOERROR' || code === 'NXDOMAIN' ? dns.AUTHORITATIVE_ANSWER : 0;
  const response = {
    id: message.readUInt16BE(0),
    flags: (queryFlags & (opcodeMask | dns.RECURSION_DESIRED)) | authority | (responseCodes[code] & 0xf),
    questions: query?.questions ?? [],
    answers,
    authorities,
    additionals,
    edns: edns && ednsRecord(responseCodes[code]),
  };
  const offeredBytes = carrier === 'tcp' ? Infinity : Math.max(plainUdpBytes, edns?.udpPayloadSize ?? 0);
  const { bytes, isTruncated } = encodeResponse(response, Math.min(offeredBytes, maxBytes[carrier]));
  const truncated = isTruncated && answers.length > 0 ? response.questions[0] : undefined;
  return { code, bytes, truncated, rotate: content.rotate };
}

function contentOf(
  zone: Zone,
  flags: number,
  query?: DecodedPacket,
  edns?: OptAnswer,
  flow?: string,
): Content {
  const question = query?.questions?.[0];
  if ((flags & opcodeMask) !== 0) return { code: 'NOTIMP' };
  if (question === undefined) return { code: 'FORMERR' };
  return edns !== undefined && edns.ednsVersion !== 0 ? { code: 'BADVERS' } : zone.answer(question, flow);
}

/** @returns undefined unless it has one question, which we can repeat byte for byte */
function decodeQuery(message: Buffer): DecodedPacket | undefined {
  try {
    const query = dns.decode(message);
    if (query.questions?.length !== 1) return undefined;
    // dns-packet reads a dot within a label as two labels, and replaces bytes that are not UTF-8.
    const repeated = dns.encode({ questions: query.questions });
    const isSame = repeated.subarray(headerBytes).equals(message.subarray(headerBytes, repeated.length));
    return isSame ? query : undefined;
  } catch {
    return undefined;
  }
}

/** RFC 6891 section 6.1. */
function ednsRecord(responseCode: number): OptAnswer {
  return {
    type: 'OPT',
    name: '.',
    udpPayloadSize: maxBytes.udp,
    extendedRcode: responseCode >> 4,
    ednsVersion: 0,
    flags: 0,
    flag_do: false,
    options: [],
  };
}
