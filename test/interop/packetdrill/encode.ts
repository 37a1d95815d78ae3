// From the words of a script to bytes. It shares no code with the stack, so that a fault there cannot hide itself.
import { causeCodes, chunkTypes, numberOf, parameterTypes } from './codes.ts';
import type { Numbers } from './codes.ts';
import { fieldOf, groupOf, textOf } from './script.ts';
import type { Group, Value } from './script.ts';

const u8 = (value: number): number[] => [value & 0xff];
const u16 = (value: number): number[] => [(value >> 8) & 0xff, value & 0xff];
const u32 = (value: number): number[] => [...u16(value >>> 16), ...u16(value & 0xffff)];
const padded = (bytes: number[]): number[] => [
  ...bytes,
  ...new Array<number>((4 - (bytes.length % 4)) % 4).fill(0),
];

/** A value of so many bytes as `len` says, which counts `headerBytes` too. */
function bytesOf(group: Group, headerBytes: number, live?: Uint8Array, key = 'val'): number[] {
  const value = fieldOf(group, key);
  if (typeof value === 'object') return value.items.map((item) => numberOf(item.value));
  const length = fieldOf(group, 'len');
  if (length === '...' || length === undefined) return [...(live ?? [])];
  return new Array<number>(numberOf(length) - headerBytes).fill(0x61);
}

function listOf(value: Value | undefined): Value[] {
  return typeof value === 'object' ? value.items.map((item) => item.value) : [];
}

export function encodeChunk(chunk: Group, numbers: Numbers): number[] {
  const field = (key: string, fallback?: number): number => numberOf(fieldOf(chunk, key), fallback);
  const ownTsn = (key: string): number[] => u32(field(key) + numbers.tsnOffset);
  const type = chunk.name === 'CHUNK' ? field('type') : (chunkTypes as Record<string, number>)[chunk.name];
  if (type === undefined) throw new Error(`unsupported chunk ${chunk.name}`);
  const groups = chunk.items.flatMap(({ key, value }) =>
    key === undefined && typeof value === 'object' ? [value] : [],
  );
  const parameters = (): number[] =>
    groups.flatMap((group, at) => {
      const bytes = encodeParameter(group, numbers);
      return at === groups.length - 1 ? bytes : padded(bytes);
    });
  let value: number[];
  switch (chunk.name) {
    case 'DATA':
      value = [
        ...u32(field('tsn')),
        ...u16(field('sid')),
        ...u16(field('ssn')),
        ...u32(field('ppid')),
        ...new Array<number>(field('len', 17) - 16).fill(0x78),
      ];
      break;
    case 'INIT':
    case 'INIT_ACK':
      value = [
        ...u32(field('tag')),
        ...u32(field('a_rwnd')),
        ...u16(field('os')),
        ...u16(field('is')),
        ...u32(field('tsn')),
        ...parameters(),
      ];
      break;
    case 'SACK':
      value = [...ownTsn('cum_tsn'), ...u32(field('a_rwnd')), ...encodeReports(chunk, numbers)];
      break;
    case 'SHUTDOWN':
      value = ownTsn('cum_tsn');
      break;
    case 'FORWARD_TSN':
      value = [
        ...u32(field('cum_tsn')),
        ...listOf(fieldOf(chunk, 'ids')).flatMap((id) => listOf(id).flatMap((word) => u16(numberOf(word)))),
      ];
      break;
    case 'COOKIE_ECHO':
      value = bytesOf(chunk, 4, numbers.cookie);
      break;
    case 'ABORT':
    case 'ERROR':
      value = groups.flatMap((group) => padded(encodeCause(group, numbers)));
      break;
    case 'ECNE':
    case 'CWR':
      value = ownTsn('tsn');
      break;
    default:
      value = groups.length > 0 ? parameters() : bytesOf(chunk, 4);
  }
  return padded([...u8(type), ...u8(field('flgs')), ...u16(value.length + 4), ...value]);
}

/** The gaps and duplicates of a SACK. */
function encodeReports(chunk: Group, numbers: Numbers): number[] {
  const gaps = listOf(fieldOf(chunk, 'gaps')).map(textOf);
  const duplicates = listOf(fieldOf(chunk, 'dups'));
  return [
    ...u16(gaps.length),
    ...u16(duplicates.length),
    ...gaps.flatMap((gap) => gap.split(':').flatMap((edge) => u16(Number(edge)))),
    ...duplicates.flatMap((tsn) => u32(numberOf(tsn) + numbers.tsnOffset)),
  ];
}

function encodeParameter(group: Group, numbers: Numbers): number[] {
  const field = (key: string): number => numberOf(fieldOf(group, key));
  const type =
    group.name === 'PARAMETER' ? field('type') : (parameterTypes as Record<string, number>)[group.name];
  if (type === undefined) throw new Error(`unsupported parameter ${group.name}`);
  const ownTsn = (key: string): number[] => u32(field(key) + numbers.tsnOffset);
  const streams = listOf(fieldOf(group, 'sids')).flatMap((id) => u16(numberOf(id)));
  const address = fieldOf(group, 'addr');
  let value: number[];
  switch (group.name) {
    case 'IPV4_ADDRESS':
      value = textOf(address).split('.').map(Number);
      break;
    case 'IPV6_ADDRESS':
      value = ipv6Bytes(textOf(address));
      break;
    case 'HOSTNAME_ADDRESS':
      value = [...new TextEncoder().encode(`${textOf(address).slice(1)}\0`)];
      break;
    case 'SUPPORTED_ADDRESS_TYPES':
      value = listOf(fieldOf(group, 'types')).flatMap((item) => u16(numberOf(item)));
      break;
    case 'SUPPORTED_EXTENSIONS':
      value = listOf(fieldOf(group, 'types')).flatMap((item) => u8(numberOf(item)));
      break;
    case 'COOKIE_PRESERVATIVE':
      value = u32(field('incr'));
      break;
    case 'ADAPTATION_INDICATION':
      value = u32(numberOf(group.items[0]?.value));
      break;
    case 'UNRECOGNIZED_PARAMETER':
      value = listOf(fieldOf(group, 'params')).flatMap((inner) => encodeParameter(groupOf(inner), numbers));
      break;
    // Request numbers begin as the TSNs of whoever asks do (RFC 6525 section 4.1).
    case 'OUTGOING_SSN_RESET':
      value = [...u32(field('req_sn')), ...ownTsn('resp_sn'), ...u32(field('last_tsn')), ...streams];
      break;
    case 'INCOMING_SSN_RESET':
      value = [...u32(field('req_sn')), ...streams];
      break;
    case 'SSN_TSN_RESET':
      value = u32(field('req_sn'));
      break;
    case 'ADD_OUTGOING_STREAMS':
    case 'ADD_INCOMING_STREAMS':
      value = [...u32(field('req_sn')), ...u16(field('number_of_new_streams')), 0, 0];
      break;
    case 'RECONFIG_RESPONSE': {
      const next = fieldOf(group, 'sender_next_tsn');
      value = [
        ...ownTsn('resp_sn'),
        ...u32(field('result')),
        ...(next === undefined ? [] : [...u32(field('sender_next_tsn')), ...ownTsn('receiver_next_tsn')]),
      ];
      break;
    }
    default:
      value = bytesOf(group, 4, group.name === 'HEARTBEAT_INFORMATION' ? numbers.heartbeatInfo : undefined);
  }
  const length = fieldOf(group, 'len');
  const lengthBytes = group.name === 'PARAMETER' && length !== '...' ? numberOf(length) : value.length + 4;
  return [...u16(type), ...u16(lengthBytes), ...value];
}

function encodeCause(group: Group, numbers: Numbers): number[] {
  const code =
    group.name === 'CAUSE'
      ? numberOf(fieldOf(group, 'code'))
      : (causeCodes as Record<string, number>)[group.name];
  if (code === undefined) throw new Error(`unsupported cause ${group.name}`);
  let value: number[];
  if (group.name === 'STALE_COOKIE_ERROR') value = u32(numberOf(fieldOf(group, 'staleness')));
  else if (group.name === 'INVALID_STREAM_IDENTIFIER')
    value = [...u16(numberOf(fieldOf(group, 'sid'))), 0, 0];
  else if (group.name === 'NO_USER_DATA') value = u32(numberOf(fieldOf(group, 'tsn')) + numbers.tsnOffset);
  else if (group.name === 'UNRECOGNIZED_CHUNK_TYPE')
    value = encodeChunk(groupOf(fieldOf(group, 'chk')), numbers);
  else if (group.name === 'UNRECOGNIZED_PARAMETERS')
    value = listOf(fieldOf(group, 'params')).flatMap((inner) =>
      padded(encodeParameter(groupOf(inner), numbers)),
    );
  else value = bytesOf(group, 4, undefined, 'info');
  return [...u16(code), ...u16(value.length + 4), ...value];
}

function ipv6Bytes(text: string): number[] {
  const [head = '', tail] = text.split('::');
  const words = (part: string): number[] =>
    part === '' ? [] : part.split(':').map((word) => parseInt(word, 16));
  const [first, last] = [words(head), tail === undefined ? [] : words(tail)];
  return [...first, ...new Array<number>(8 - first.length - last.length).fill(0), ...last].flatMap(u16);
}

const crcTable = Array.from({ length: 256 }, (_, byte) => {
  let crc = byte;
  for (let bit = 0; bit < 8; bit += 1) crc = (crc & 1) === 0 ? crc >>> 1 : (crc >>> 1) ^ 0x82f63b78;
  return crc >>> 0;
});

export function packetOf(
  ports: { from: number; to: number },
  tag: number,
  content: readonly number[],
  breakChecksum: boolean,
): Uint8Array {
  const packet = Uint8Array.from([...u16(ports.from), ...u16(ports.to), ...u32(tag), 0, 0, 0, 0, ...content]);
  let crc = 0xffffffff;
  for (const byte of packet) crc = (crc >>> 8) ^ (crcTable[(crc ^ byte) & 0xff] ?? 0);
  new DataView(packet.buffer).setUint32(8, (crc ^ (breakChecksum ? 0 : 0xffffffff)) >>> 0, true);
  return packet;
}
